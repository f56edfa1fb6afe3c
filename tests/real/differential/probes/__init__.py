"""Direct access to the objects on each server, by resource type."""

from differential.probes import aws, kubernetes, local, postgresql, vault

PROBES = aws.PROBES | kubernetes.PROBES | local.PROBES | postgresql.PROBES | vault.PROBES
