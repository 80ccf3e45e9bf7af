package pgd

import "testing"

// These statements have the forms that the tools send in make clients.

func TestStatementsOfPrisma(t *testing.T) {
	c := shopWithEachKindOfTable(t).connectInDialect()
	const contacts, buy = `"public"."contacts"`, `"public"."buy"`
	const byID = ` WHERE (` + contacts + `."id" = $1 AND 1=1) RETURNING ` + contacts + `."age", ` + contacts + `."tags"`
	for _, step := range [][]string{ // the answer, the statement, and its parameters
		{`["w"] INSERT 0 1`, `INSERT INTO ` + contacts + ` ("id","created_at","age") VALUES ($1,$2,$3) RETURNING ` + contacts + `."id"`, "w", "2025-07-01 12:00:00.250", "1"},
		{`["3" "{v}"] UPDATE 1`, `UPDATE ` + contacts + ` SET "age" = (` + contacts + `."age" + $2), "tags" = ` + contacts + `."tags" || $3` + byID, "w", "2", `{"v"}`},
		{`["7" "{v}"] INSERT 0 1`, `INSERT INTO ` + contacts + ` ("id") VALUES ($2) ON CONFLICT ("id") DO UPDATE SET "age" = (` + contacts + `."age" + $3)` + byID, "w", "w", "4"},
		{`["5"] INSERT 0 1`, `INSERT INTO ` + buy + ` ("contact","n") VALUES ($1,$2) RETURNING ` + buy + `."n"`, "w", "5"},
		{`["2"] SELECT 1`, `SELECT COUNT(*) AS "_count$_all" FROM (SELECT ` + contacts + `."id" FROM ` + contacts + ` WHERE EXISTS(SELECT "t0"."contact" FROM ` + buy +
			` AS "t0" WHERE ("t0"."n" > $1 AND (` + contacts + `."id") = ("t0"."contact") AND "t0"."contact" IS NOT NULL)) OFFSET $2) AS "sub"`, "2", "0"},
		{`["7" "{v}"] DELETE 1`, `DELETE FROM ` + contacts + byID, "w"},
		{`DELETE 1`, `DELETE FROM ` + contacts + ` WHERE ` + contacts + `."id"::text LIKE ($1 || '%')`, "b"},
	} {
		c.expect(step[0]+" Z:I", withTexts(step[1], step[2:]...)...)
	}
}

func TestStatementsOfSequelize(t *testing.T) {
	shopWithEachKindOfTable(t).connectInDialect().script(
		"SET client_min_messages TO warning;SET TIME ZONE INTERVAL '+00:00' HOUR TO MINUTE;", "SET …TimeZone=UTC… Z:I",
		`INSERT INTO "buy" ("contact","time","n") VALUES ('a','2025-07-01 12:00:00.250 +00:00','4') RETURNING "time";`, `… ["2025-07-01 12:00:00.25+00"] INSERT 0 1 Z:I`,
		`SELECT count(*) AS "count" FROM "buy" AS "buy" WHERE "buy"."time" > '2025-07-01 13:00:00.000 +01:00';`, `… ["1"] SELECT 1 Z:I`,
		`UPDATE "contacts" SET "id"='b',"tags"=array_append("tags", 'vip') WHERE "id" = 'b' RETURNING "tags"`, `… ["{vip}"] UPDATE 1 Z:I`,
		`DELETE FROM "buy" WHERE "contact" = 'a' AND "time" = '2025-07-01 12:00:00.250 +00:00'`, "DELETE 1 Z:I",
	)
}

func TestStatementsOfDbt(t *testing.T) {
	c := shopWithEachKindOfTable(t).connectInDialect()
	for rows, failures := range map[string]string{
		`select note from "shop"."public"."contacts" where note is null`:                                                          "1",
		`select contact, count(*) as n from "shop"."public"."buy" where contact is not null group by contact having count(*) > 1`: "1",
		`with child as (select contact from "shop"."public"."buy"), parent as (select id from "shop"."segments"."old")
			select contact from child left join parent on child.contact = parent.id where parent.id is null`: "2",
	} {
		c.script(`/* {"app": "dbt"} */ select count(*) as failures, count(*) != 0 as should_warn from (`+rows+`) test`, `… ["`+failures+`" "t"] SELECT 1 Z:I`)
	}
}
