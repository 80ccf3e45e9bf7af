package scenario_test

import (
	"strings"
	"testing"
)

func TestMergeContactStatement(t *testing.T) {
	t.Parallel()
	s := openService(t)
	mustDo(t, s, "UPSERT CONTACT 'a' SET age = 1, city = 'Oslo'")
	mustDo(t, s, "UPSERT CONTACT 'b' SET age = 2")
	mustDo(t, s, "TRACK visit FOR 'a' AT to_timestamp(1767225600.5)")
	says(t, s,
		"MERGE CONTACT 'a' INTO 'a'", "INVALID: a contact cannot be merged into itself",
		"MERGE CONTACT 'a' INTO 'b'", "1 contact merged, 1 event stored",
		"MERGE CONTACT 'a' INTO 'b'", "1 id did not exist",
		"SELECT id, age, city, count(visit SINCE to_timestamp(1767225600500 / 1000)), count(visit SINCE to_timestamp(1767225601)) FROM contacts", "b | 2 | Oslo | 1 | 0",
		"COUNT to_timestamp(1767225600000) > now()", "INVALID: so many seconds since 1970 are not in the years 1 to 9999",
		"COUNT parse_date('1767225600000', 'milliseconds') = '2026-01-01 00:00Z'", "1",
	)
}

func TestAlterBase(t *testing.T) {
	t.Parallel()
	s := openService(t)
	widens := func(want string) {
		t.Helper()
		if got := mustDo(t, s, "DESCRIBE BASE other"); !strings.Contains(got, "widen_to_text | "+want) {
			t.Errorf("widen_to_text is not %s:\n%s", want, got)
		}
	}
	mustDo(t, s, "CREATE BASE other WITH (widen_to_text = false, spread = 1)")
	widens("false")
	says(t, s,
		"ALTER BASE other WITH (widen_to_text = true, spread = 4)", "INVALID: the option spread of a base cannot be changed: it says which group holds which contact",
		"ALTER BASE other WITH (widen_to_text = never)", "INVALID: widen_to_text is true or false, not 'never'",
		"ALTER BASE nothing WITH (widen_to_text = true)", `UNKNOWN_NAME: there is no base "nothing"`,
	)
	widens("false")
	for _, value := range []string{"true", "true", "false"} {
		says(t, s, "ALTER BASE other WITH (widen_to_text = "+value+")", "base other changed")
		widens(value)
	}
}
