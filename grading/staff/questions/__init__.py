"""Records and checks the failing runs behind `grade questions`: README.md."""
