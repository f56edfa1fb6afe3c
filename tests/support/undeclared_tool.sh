#!/bin/sh
# Stands in for each tool that a case does not declare, so that the result does not depend on the machine's programs.
message="the case runs ${0##*/}, which the \"# needs:\" line of its steps.sh does not declare"

echo "$message" >> "${FAILED_ASSERTIONS:-/dev/null}"
echo "$message" >&2
exit 127
