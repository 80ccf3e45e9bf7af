package httpd

import "testing"

func TestProgramsNeedNotReadMessages(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "UPSERT CONTACT 'a' SET n = 1")
	d.must("shop", "CREATE LIVE SEGMENT big AS n > 5")
	d.must("shop", "CREATE TRIGGER t ON SEGMENT big ENTERED POST 'https://receiver.invalid/' WITH (after = 1d)")
	const query = "POST /v1/query?base=shop"
	d.says(query, "CREATE OR REPLACE LIVE SEGMENT big AS n > 0 WITH (dry_run)", 200, `"effects":{"triggers":[{"trigger":"t","entered":1,"left":0}]}`)
	d.says(query, "ALTER TRIGGER t UNSET (after) WITH (dry_run)", 200, `"effects":{"release":{"released":0,`)
	d.says(query, "SHOW CONTACT 'b'", 404, `"reason":"NO_CONTACT"`)
}
