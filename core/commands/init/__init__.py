"""The steps of `init`: choose the roots and the policy file, and propose the rules."""
