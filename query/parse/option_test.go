package parse

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/print"
)

func TestBooleanOptionAloneIsTrue(t *testing.T) {
	for form, options := range map[string]string{
		"ALTER BASE b WITH (%s, quota = 1GB)":                            "frozen widen_to_text",
		"CREATE BASE b WITH (%s)":                                        "WIDEN_TO_TEXT",
		"ALTER EVENT e WITH (%s)":                                        "passive",
		"ALTER ATTRIBUTE a WITH (%s)":                                    "inferred",
		"COPY e FROM 'f' WITH (%s)":                                      "header dry_run only_new",
		"CREATE TRIGGER t ON SEGMENT s PRODUCE 'k' WITH (%s, batch = 1)": "paused PAUSED once park_errors tls dry_run",
		"ALTER TRIGGER t SET (%s)":                                       "paused once park_errors tls",
		"ALTER TRIGGER t SET (batch = 1) WITH (%s)":                      "dry_run",
		"CREATE CHANNEL c ADDRESS a CONSENT (b) PRODUCE 'k' WITH (%s)":   "tls",
		"CREATE SOURCE s FROM 'k' INTO e WITH (%s, begin = now)":         "paused tls",
	} {
		printed := func(option string) string {
			stmt, err := Statement(fmt.Sprintf(form, option))
			if err != nil {
				t.Fatal(form, option, err)
			}
			return print.Stmt(stmt)
		}
		for option := range strings.FieldsSeq(options) {
			if alone := printed(option); alone != printed(option+" = true") || alone == printed(option+" = false") {
				t.Errorf("%s alone gives %s", option, alone)
			}
		}
	}
}

func TestOtherOptionsNeedAValue(t *testing.T) {
	for _, text := range []string{
		"CREATE BASE b WITH (timezone)", "ALTER SEGMENT s WITH (labels)", "ALTER TRIGGER t SET (secret 'hidden')", "CREATE SOURCE s TRACKING WITH (secret)",
		"ALTER TOKEN t WITH (rate)", "ALTER CAMPAIGN c SET (holdout)",
	} {
		_, err := Statement(text)
		if err == nil || !strings.Contains(err.Error(), "expected =") || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
