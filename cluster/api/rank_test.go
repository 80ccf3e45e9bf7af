package api

import "testing"

// TestRanksOfAMostlyEmptyAttribute reads sparse chunks, which workers expand in memory that they use again for the next shard.
func TestRanksOfAMostlyEmptyAttribute(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 20_000)
	converse(t, s, `UPDATE contacts SET score = n WHERE n % 100 = 0
		SELECT POPULATION(sum, score) = 1990000, POPULATION(median, score) = 9900 FROM contacts LIMIT 1 => true | true
		SELECT count(*), min(n) FROM contacts WHERE IN TOP 10 BY score => 10 | 19000
		SELECT count(*), max(n) FROM contacts WHERE ntile(4, score) = 1 => 50 | 4900`)
}
