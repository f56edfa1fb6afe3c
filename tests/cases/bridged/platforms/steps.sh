# An SDK that was generated from a mirror names the platforms that its hashes cover, and is verified on those only.
# needs: go_providers, pulumi, terraform
stack
export TF_CLI_CONFIG_FILE=$SANDBOX/cli.tfrc
printf 'provider_installation {\n  filesystem_mirror {\n    path = "%s"\n  }\n}\n' "$SANDBOX/mirror" > "$TF_CLI_CONFIG_FILE"
platform=$(terraform version -json | pick 'it["platform"]' | tr -d '"')
folder=$SANDBOX/mirror/registry.opentofu.org/acme/time/1.2/$platform
mkdir -p "$folder"
printf '#!/bin/sh\nexec "%s"\n' "$PROGRAMS/terraform-provider-time" > "$folder/terraform-provider-time"
chmod +x "$folder/terraform-provider-time"

step "the SDK"
quiet pulumi package gen-sdk "$PROGRAMS/pulumi-resource-denobridge" --language yaml --out sdks --non-interactive -- acme/time
parameter_of sdks | sed -E "s/\"h1:[^\"]*\"/FILES/; s/$platform/PLATFORM/"

step "a different package on the recorded platform"
echo different > "$folder/NOTICE"
pu_preview 2>&1 | grep -o 'does not match the recorded checksums' | sort -u

step "a different package on another platform"
elsewhere=$(parameter_of sdks | sed "s/$platform/windows_arm64/" | base64 | tr -d '\n')
sed -i "s|value: .*|value: $elsewhere|" sdks/yaml/*.yaml
pu_preview 2>&1 | grep -o 'the SDK records no checksum of acme/time\|+ 2 to create' | sort -u
