"""Histories of calls under faults, and their check."""
