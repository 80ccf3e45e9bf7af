package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"
)

// duckSays is DuckDB's dialect. A contact's names are taken as text: its driver reads all names of an ENUM for each answer.
var duckSays = &dialect{
	instant: func(t time.Time) string { return "TIMESTAMP '" + t.UTC().Format(instant) + "'" },
	after: func(column string, d time.Duration) string {
		return fmt.Sprintf("%s + INTERVAL %d SECOND", column, int(d.Seconds()))
	},
	tagged: func(tags []string) string {
		return "(list_contains(tags, '" + strings.Join(tags, "') OR list_contains(tags, '") + "'))"
	},
	choice: "$1",
	attributes: `id, country::VARCHAR, city::VARCHAR, plan::VARCHAR, gender::VARCHAR, age, signup_date, last_open, ltv, orders, email_opt_in, sms_opt_in,
  tags::VARCHAR[], email, first_name::VARCHAR, phone, birthday, timezone::VARCHAR, lat, lon, lists::VARCHAR[]`,
}

// duckLoad returns the statements that load the files into the tables which suit DuckDB best: numbers as narrow as they
// are, names as ENUM, tags in a table of their own, events in the order of time, so that a window reads what lies in it,
// and once more in the order of contacts.
func duckLoad(files string) []string {
	file := func(name string) string { return fileName(files, name) }
	var out []string
	enum := func(name, from, column string) {
		out = append(out, fmt.Sprintf("CREATE TYPE %s_name AS ENUM (SELECT DISTINCT %s FROM %s WHERE %[2]s IS NOT NULL ORDER BY 1)", name, column, from))
	}
	for _, c := range []string{"country", "city", "plan", "gender", "first_name", "timezone"} {
		enum(c, file("contacts"), c)
	}
	enum("tag", "(SELECT unnest(tags) AS tag FROM "+file("contacts")+")", "tag")
	enum("list", "(SELECT unnest(lists) AS list FROM "+file("contacts")+")", "list")
	enum("category", file("visit"), "category")
	out = append(out, `CREATE TABLE contacts AS
SELECT id::BIGINT AS id, country::country_name AS country, city::city_name AS city, plan::plan_name AS plan, gender::gender_name AS gender,
  age::UTINYINT AS age, signup_date::TIMESTAMP AS signup_date, last_open::TIMESTAMP AS last_open, ltv::DECIMAL(9,2) AS ltv, orders::UTINYINT AS orders,
  email_opt_in, sms_opt_in, tags::tag_name[] AS tags, email, first_name::first_name_name AS first_name, phone, birthday,
  timezone::timezone_name AS timezone, lat, lon, lists::list_name[] AS lists, NULL::INT AS score
FROM `+file("contacts"), "CREATE TABLE tags AS\nSELECT id AS contact, unnest(tags) AS tag FROM contacts")
	for _, e := range eventTables {
		amount := ""
		if e == "purchase" {
			amount = ", amount::DECIMAL(9,2) AS amount"
		}
		out = append(out, fmt.Sprintf("CREATE TABLE %s AS\nSELECT contact::BIGINT AS contact, time::TIMESTAMP AS time, category::category_name AS category%s FROM %s ORDER BY time",
			e, amount, file(e)), fmt.Sprintf("CREATE TABLE %s AS\nFROM %s ORDER BY contact, time", e+byContact, e))
	}
	return append(out, everydayTables(func(name, _, query string) string { return "CREATE TABLE " + name + " AS\n" + query }, "category_name")...)
}

// duckViews returns views that read the files for each question. They serve to check answers on a base that DuckDB need not hold.
func duckViews(files string) []string {
	views := []string{
		"CREATE TYPE category_name AS ENUM (SELECT DISTINCT category FROM " + fileName(files, "purchase") + ")",
		"CREATE VIEW contacts AS FROM " + fileName(files, "contacts"),
		"CREATE VIEW tags AS SELECT id AS contact, unnest(tags) AS tag FROM contacts",
	}
	for _, table := range eventTables {
		views = append(views, "CREATE VIEW "+table+" AS SELECT * REPLACE (category::category_name AS category) FROM "+fileName(files, table))
	}
	return views
}

// fileName returns the quoted name of a Parquet file.
func fileName(files, name string) string { return quoted(filepath.Join(files, name+".parquet")) }

func quoted(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
