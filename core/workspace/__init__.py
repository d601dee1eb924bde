"""Find lock files and the policy, approvals and base revision that apply to them."""
