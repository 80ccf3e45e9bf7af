package main

import (
	"fmt"
	"strings"
	"time"
)

// houseSays is ClickHouse's dialect. All stored instants are whole seconds, so cutting off those of windows changes no answer.
var houseSays = &dialect{
	instant: func(t time.Time) string { return "toDateTime('" + t.UTC().Format(time.DateTime) + "', 'UTC')" },
	after: func(column string, d time.Duration) string {
		return fmt.Sprintf("%s + INTERVAL %d SECOND", column, int(d.Seconds()))
	},
	tagged: func(tags []string) string { return "hasAny(tags, ['" + strings.Join(tags, "', '") + "'])" },
	choice: "$2",
	attributes: `id, country, city, plan, gender, age, toDateTime64(signup_date, 3, 'UTC'), toDateTime64(last_open, 3, 'UTC'), ltv, orders, email_opt_in, sms_opt_in, tags,
  email, first_name, phone, toDateTime64(birthday, 3, 'UTC'), timezone, lat, lon, lists`,
}

const (
	houseName     = "LowCardinality(String)"
	houseInstant  = "DateTime('UTC')"
	houseMoney    = "Decimal(9,2)"
	houseContacts = "id Int64; country " + houseName + "; city " + houseName + "; plan " + houseName + "; gender LowCardinality(Nullable(String)); age Nullable(UInt8); " +
		"signup_date " + houseInstant + "; last_open Nullable(" + houseInstant + "); ltv " + houseMoney + "; orders UInt8; email_opt_in Bool; sms_opt_in Bool; " +
		"tags Array(" + houseName + "); email String; first_name " + houseName + "; phone Nullable(String); birthday Nullable(Date32); timezone " + houseName + "; " +
		"lat Float64; lon Float64; lists Array(" + houseName + ")"
)

// houseTable returns the statements that make a table of one part and fill it. Semicolons stand between the columns.
func houseTable(name, columns, order, from string) []string {
	var names []string
	for column := range strings.SplitSeq(columns, "; ") {
		names = append(names, strings.Fields(column)[0])
	}
	return []string{
		fmt.Sprintf("CREATE TABLE %s (%s CODEC(NONE)) ENGINE = MergeTree ORDER BY (%s)", name, strings.ReplaceAll(columns, "; ", " CODEC(NONE), "), order),
		fmt.Sprintf("INSERT INTO %s SELECT %s FROM %s", name, strings.Join(names, ", "), from),
		"OPTIMIZE TABLE " + name + " FINAL", //nolint:misspell // a keyword of SQL
	}
}

// houseLoad returns the statements that load the files into the tables which suit ClickHouse best: narrow types, one part for each
// table, and no compression, since the files stay in the page cache. Events are there in the order of time and in that of contacts.
func houseLoad(files string) (out []string) {
	table := func(name, columns, order, from string) {
		out = append(out, houseTable(name, columns, order, from)...)
	}
	var categories []string
	for i := range 30 {
		categories = append(categories, fmt.Sprintf("'cat_%02d' = %[1]d", i))
	}
	category := "Enum8(" + strings.Join(categories, ", ") + ")"
	table("contacts", houseContacts, "id", "file("+fileName(files, "contacts")+")")
	table("tags", "tag "+houseName+"; contact Int64", "tag, contact", "(SELECT id AS contact, arrayJoin(tags) AS tag FROM contacts)")
	for _, e := range eventTables {
		columns := "contact Int64; time " + houseInstant + "; category " + category
		if e == "purchase" {
			columns += "; amount " + houseMoney
		}
		table(e, columns, "time", "file("+fileName(files, e)+")")
		table(e+byContact, columns, "contact, time", e)
	}
	return append(out, everydayTables(func(name, order, query string) string {
		return fmt.Sprintf("CREATE TABLE %s ENGINE = MergeTree ORDER BY %s AS SELECT * FROM (%s)", name, order, query)
	}, category)...)
}
