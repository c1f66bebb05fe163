# Code generated from the service tables by go generate. DO NOT EDIT.
"""Recommends items to users, finds similar rows and fills in the values that a row lacks."""
