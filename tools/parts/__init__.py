"""The modules and lists that the commands in `tools` are made of."""
