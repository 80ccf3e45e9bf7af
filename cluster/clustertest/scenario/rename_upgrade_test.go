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
