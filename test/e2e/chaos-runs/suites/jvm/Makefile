test:
	gradle --offline test
