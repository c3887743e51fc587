# The standard text for testing a spam filter.

test.gtube:
  summary: The message contains the GTUBE test text
  weight: 1000
  hard-reason: test
  in: text
  pattern: 'XJS\*C4JDBQADN1\.NSBN3\*2IDNEN\*GTUBE-STANDARD-ANTI-UBE-TEST-EMAIL\*C\.34X'
