"""Machines in namespaces, for the checks that need a real network: tools/service and tools/kubernetes."""
