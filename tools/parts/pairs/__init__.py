"""The table of pairs: one application in each layout, under each observer."""
