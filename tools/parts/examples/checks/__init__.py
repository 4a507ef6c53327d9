"""Tests of a page's claims that need several sessions, much data or another server. A mark `check` names each of them."""
