ignore {
  codes     = ["change-protection-removed", "h1-missing"]
  providers = ["hashicorp/*"]
  paths     = ["sandbox/**"]
  until     = "2027-06-30"
  reason    = "We lock only the h1 for Linux"
}

ignore {
  codes  = ["lock-file-missing"]
  reason = "The examples have no lock files"
}
