package scenario_test

import (
	"strings"
	"testing"
)

func TestFieldsOfNamedValuesAndLookups(t *testing.T) {
	t.Parallel()
	f := newTriggered(t)
	f.do("CREATE LOOKUP level (title TEXT) KEY code; UPSERT LOOKUP level '10' (title = 'ten'); CREATE ATTRIBUTE double AS score * 2")
	f.do("CREATE TRIGGER t" + f.post + " WITH (fields = (age, double))")
	f.do("UPSERT CONTACT 'a' SET age = 20, score = 5")
	f.receives(1, `a:entered{"age":20,"double":10}`)
	f.do("CREATE OR REPLACE TRIGGER t" + f.post + " WITH (fields = (level[double].title AS title))")
	f.do("UPSERT CONTACT 'a' SET age = 2")
	f.receives(2, `a:left{"title":"ten"}`)
}

func TestGuardsReadNamedValues(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("CREATE EVENT open; CREATE ATTRIBUTE firm TEXT; CREATE LOOKUP company (zone TEXT) KEY firm; UPSERT LOOKUP company 'far' (zone = 'Asia/Tokyo')")
	f.do("CREATE ATTRIBUTE most AS CASE WHEN DID open WITHIN 1d THEN 2 ELSE 1 END; CREATE ATTRIBUTE home AS company[firm].zone; CREATE SEGMENT vip AS age > 90")
	f.do("CREATE TRIGGER t" + f.entered + " WITH (cap = most PER 7d, hours = '09:00-20:00', zone = home)")
	f.do("TRACK open FOR 'keen'; UPSERT CONTACT 'asleep' SET firm = 'far'")
	f.reenter("keen", "cool", "asleep")
	f.gets(2, "cool:entered", "keen:entered")
	f.shows("hours 1")
	f.backUp()()
	f.reenter("keen", "cool")
	f.gets(3, "keen:entered")
	f.shows("cap 1")
	f.do("CREATE OR REPLACE ATTRIBUTE most AS CASE WHEN IN SEGMENT vip THEN 9 ELSE 7 / 2 END")
	f.reenter("cool")
	f.gets(4, "cool:entered")
	f.refuses("DROP ATTRIBUTE most", "has the caps of the trigger")
	f.refuses("DROP ATTRIBUTE home", "has the zones")
	f.refuses("CREATE OR REPLACE ATTRIBUTE most AS 'many'", "would be TEXT")
	f.refuses("CREATE OR REPLACE ATTRIBUTE most AS ntile(3, age)", "compares contacts")
	f.refuses("CREATE OR REPLACE SEGMENT vip AS IN TOP 1 BY age", "compares contacts")
	f.do("DROP TRIGGER t; CREATE OR REPLACE ATTRIBUTE most AS ntile(3, age)")
	f.refuses("CREATE TRIGGER t"+f.entered+" WITH (cap = most PER 7d)", "compares contacts")
}

func TestAReplacementNamesTheTriggersThatItMakesPersonal(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE ATTRIBUTE secret TEXT PERSONAL; CREATE ATTRIBUTE inner_name AS id; CREATE ATTRIBUTE greeting AS upper(inner_name)")
	f.do("CREATE SEGMENT plain AS TRUE; CREATE LIVE SEGMENT outer_one AS IN SEGMENT plain; CREATE LIVE SEGMENT everybody AS TRUE; CREATE WATERFALL w AS a: id = 'a', b")
	f.do("CREATE TRIGGER by_field ON SEGMENT everybody" + f.to + " WITH (fields = (greeting)); CREATE TRIGGER by_where ON EVENT open WHERE greeting > 'A'" + f.to)
	f.do("CREATE TRIGGER by_segment ON SEGMENT outer_one" + f.to + "; CREATE TRIGGER by_part ON EVENT open" + f.to + " WITH (fields = (contact IN (IN SEGMENT w.a) AS a))")
	for definition, triggers := range map[string]string{
		"ATTRIBUTE inner_name AS coalesce(secret, id)": "by_field, by_where",
		"SEGMENT plain AS secret > 'm'":                "by_segment",
		"WATERFALL w AS a: secret > 'm', b":            "by_part",
	} {
		for _, options := range []string{" WITH (dry_run)", ""} {
			if got := f.do("CREATE OR REPLACE " + definition + options); !strings.HasSuffix(got, "DROP TRIGGER: "+triggers) {
				t.Errorf("%s%s answers %s", definition, options, got)
			}
		}
		if got := f.do("CREATE OR REPLACE " + definition); strings.Contains(got, "PERSONAL") {
			t.Errorf("%s, once more, answers %s", definition, got)
		}
	}
}
