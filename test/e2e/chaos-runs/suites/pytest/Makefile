test:
	$(PYTHON) -B -m pytest -p no:cacheprovider --junitxml=reporter.out
