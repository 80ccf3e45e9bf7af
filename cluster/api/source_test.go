package api

import (
	"testing"

	"github.com/musterdb/muster/cluster/node"
)

func TestDefinitionsOfSources(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE LOOKUP pages (kind TEXT) KEY path", "CREATE EVENT old (n INT)")
	s.shows(
		"CREATE SOURCE web TRACKING WITH (origins = ('https://a.example'), anonymous = 30d)", "source web created; its key",
		"CREATE SOURCE web TRACKING", "already",
		"CREATE SOURCE IF NOT EXISTS web TRACKING", "source web exists already",
		"CREATE OR REPLACE SOURCE web WEBHOOK INTO contacts", "of the kind tracking",
		"SHOW SOURCES", "anonymous = 30d, origins = ('https://a.example')",
		"RESUME SOURCE web FROM START", "has no position",
		"ROTATE KEY OF SOURCE web OVERLAP 31d", "works for at most 30d",
		"PAUSE SOURCE wbe", "there is no source wbe",
		"CREATE SOURCE s TRACKING WITH (origins = 'https://a.example/path')", "a value that it cannot take",
		"CREATE SOURCE s TRACKING WITH (anonymous = 1mo)", "a value that it cannot take",
		"CREATE SOURCE s TRACKING WITH (rate = (1, 2))", "takes one value",
		"CREATE SOURCE s TRACKING WITH (envelope = sns)", "there is no option envelope",
		"CREATE SOURCE s WEBHOOK INTO pages", "is a look-up",
		"CREATE SOURCE s WEBHOOK INTO old (contact = $who, time = now())", "has no parameters",
		"CREATE SOURCE s WEBHOOK INTO old (contact = nonsense(who), time = now())", "nonsense",
		"CREATE SOURCE s WEBHOOK INTO old (contact BY email = who)", "there is no attribute email",
	)
}
