"""The parts of the tools that check the Redis protocol."""
