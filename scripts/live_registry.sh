#!/bin/sh
# Lock and verify one small root against a client's public registry: live_registry.sh terraform|opentofu
# Needs network access, and `lockwarden` on PATH.
set -eu
client=${1:?usage: live_registry.sh terraform|opentofu}
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
cd "$root"

# A small official provider, and a registry module that needs no other provider.
cat >main.tf <<'CONFIGURATION'
terraform {
  required_providers {
    random = {
      source  = "hashicorp/random"
      version = "~> 3.6"
    }
  }
}

module "label" {
  source  = "cloudposse/label/null"
  version = "0.25.0"
}
CONFIGURATION

lockwarden fix --client "$client" --platform linux_amd64 --platform darwin_arm64
# An empty cache makes `check` download and verify everything again.
lockwarden check --client "$client" --fetch-modules --no-cache --report json:report.json

# These are only warnings or notes for a user. Here they mean that Lockwarden no longer understands the registry.
if grep -E '"(unofficial-key|not-signed|requirements-incomplete)"' report.json; then
  echo "The check passed, but reported the problem codes above." >&2
  exit 1
fi
