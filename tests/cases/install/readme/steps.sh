# shellcheck shell=bash
# The README's examples run as written, outside the checkout.
# shellcheck source=tests/support/new_user.sh
. "$SUPPORT/new_user.sh"
unset PULUMI_CONFIG_PASSPHRASE PULUMI_OPTION_SECRETS_PROVIDER
python3 extract.py "$PROJECT/README.md" > "$SANDBOX/readme.sh"
cd "$HOME" || exit
quiet bash -eux "$SANDBOX/readme.sh"
grep '' terraform.txt pulumi.txt

step "plans are empty, and destroy removes the files"
export PULUMI_CONFIG_PASSPHRASE=example
quiet terraform plan -detailed-exitcode
quiet pu preview --expect-no-changes
quiet terraform destroy -auto-approve
quiet pu destroy --yes --skip-preview
on_disk hello.txt terraform.txt pulumi.txt
