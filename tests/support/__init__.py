"""The harness of every test that starts a process. See README.md."""
