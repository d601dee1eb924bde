sources {
  providers = ["registry.terraform.io/corp/*"]
  mirrors   = ["https://mirror.example.com/providers/"]
  in_house  = true
}
