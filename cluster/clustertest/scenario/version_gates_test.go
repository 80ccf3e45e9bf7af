package scenario_test

import "testing"

// The last release would stop at a rewrite, or at a column that is marked.
func TestDefinitionsFollowOnlyAfterTheUpgrade(t *testing.T) {
	f := newRestoring(t)
	f.cfg.ManualFinalize = true
	f.upgrade("15-refusals-special")
	f.do("CREATE ATTRIBUTE zip INT; CREATE ATTRIBUTE spare INT; CREATE SEGMENT near AS zip = 1; CREATE LOOKUP p (n INT) KEY k")
	f.do("RENAME ATTRIBUTE spare TO unused; RENAME SEGMENT near TO nearby; RENAME LOOKUP p TO product; ALTER ATTRIBUTE zip TYPE DECIMAL(1)")
	for _, statement := range []string{
		"RENAME ATTRIBUTE zip TO postcode", "ALTER ATTRIBUTE zip TYPE TEXT",
		"ALTER LOOKUP product ADD (m INT)", "ALTER LOOKUP product RENAME n TO m", "ALTER LOOKUP product n WITH (inferred)",
	} {
		f.refuses(statement, "version")
	}
	f.cfg.ManualFinalize = false
	f.restart()
	f.do("RENAME ATTRIBUTE zip TO postcode")
}

// The last release would ignore these, or stop at them.
func TestViewsHistoriesAndFeedsWaitForTheUpgrade(t *testing.T) {
	f := newRestoring(t)
	f.cfg.ManualFinalize = true
	f.upgrade("15-refusals-special")
	f.do("CREATE ATTRIBUTE zip INT")
	statements := []string{
		"CREATE VIEW zips AS SELECT zip FROM contacts",
		"CREATE STATIC SEGMENT near AS zip = 1 REFRESH EVERY 1h",
		"ALTER ATTRIBUTE zip WITH (history = 30d)",
		"CREATE ATTRIBUTE tier TEXT WITH (history = 30d)",
		"ALTER BASE shop WITH (changes = 3d)",
		"CREATE BASE fed WITH (changes = 3d)",
	}
	for _, statement := range append(statements, "WATCH SEGMENTS") {
		f.refuses(statement, "version")
	}
	f.cfg.ManualFinalize = false
	f.restart()
	for _, statement := range statements {
		f.do(statement)
	}
}
