sources {
  providers   = ["registry.terraform.io/hashicorp/*"]
  with_origin = false
}
