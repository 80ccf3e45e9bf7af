package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	again   = "AGAIN"
	skipBad = "ON ERROR SKIP"

	orderSchema = "CREATE EVENT purchase (order_no TEXT, line_id TEXT, sku TEXT, price DECIMAL(2), status TEXT)"
)

// export is how a system writes its order lines.
type export struct {
	name, schema, columns, layout string
	ways                          []way // not all for each, to keep a run short
}

var exports = []export{
	{"seconds", orderSchema, orderColumns, time.DateTime, []way{shellWay, uploadWay, postgresWay}},
	{"days", orderSchema, orderColumns, time.DateOnly, []way{uploadWay}},
	{"bare", orderSchema, "contact time sku", "2006-01-02 15:04", []way{postgresWay}},
	{"ids", orderSchema + " ID line_id", orderColumns + " line_id", time.DateTime, []way{uploadWay}},
}

// history makes the files of one way of working.
type history struct {
	export
	r *rand.Rand
}

func (h history) orders(prefix string) table { return orders(h.r, prefix, 120).withTimes(h.layout, 0) }

// files returns a load for each part, each under its own name.
func (h history) files(parts ...table) (loads []load) {
	for i, part := range parts {
		loads = append(loads, load{table: "purchase", file: fmt.Sprintf("part%d.csv", i+1), content: part.csv(h.columns)})
	}
	return loads
}

// edited returns the loads after a change to each from one on.
func edited(loads []load, from int, edit func(i int, l *load)) []load {
	for i := from; i < len(loads); i++ {
		edit(i, &loads[i])
	}
	return loads
}

func underOneName(_ int, l *load) { l.file = "export.csv" }

func byStore(i int, l *load) { l.list = fmt.Sprintf("(*, store = 's%d')", i%2) }

func withOption(option string) func(int, *load) { return func(_ int, l *load) { l.option = option } }

// histories are run with each export. They get the order lines of one store.
var histories = map[string]func(h history, all table) []load{
	"nights": func(h history, all table) []load {
		return h.files(all.during(0, 4), all.during(2, 6), all.during(5, 8).shuffled(h.r))
	},
	"growing": func(h history, all table) []load {
		return edited(h.files(all[:20], all[:len(all)/2], all, all), 0, underOneName)
	},
	"backfill": func(h history, all table) []load { return h.files(all.during(6, 8), all.during(0, 3), all) },
	"late-rows": func(h history, all table) []load {
		return h.files(slices.Concat(all.during(0, 6).dealt(8)[1:]...), all.during(2, 8))
	},
	"corrected": func(h history, all table) []load {
		return h.files(all.during(0, 6), all.during(2, 8).withSome(h.r, "status", "refunded"))
	},
	"new-column": func(h history, all table) []load {
		first := h.files(all.during(0, 6))
		h.columns += " channel"
		return append(first, h.files(all.during(2, 8).withAll("channel", "web"))...)
	},
	"dealt":        func(h history, all table) []load { return h.files(all.dealt(3)...) },
	"paged":        func(h history, all table) []load { return h.files(all.paged(4)...) },
	"paged-by-sku": func(h history, all table) []load { return h.files(all.sortedBy("sku").paged(3)...) },
	"stores": func(h history, all table) []load {
		other := h.orders("B")
		return h.files(all.during(0, 5), other.during(0, 5), all.during(3, 8), other.during(3, 8))
	},
	"named-stores": func(h history, all table) []load {
		other := h.orders("B")
		return edited(h.files(all.during(0, 5), other.during(0, 5), all.during(3, 8), other.during(3, 8)), 0, byStore)
	},
	"replaced": func(h history, all table) []load {
		kept := slices.Concat(all.during(3, 8).dealt(10)[1:]...).withSome(h.r, "sku", "other")
		return edited(h.files(all.during(0, 6), kept), 1, withOption(replaceFromDay3))
	},
}

var replaceFromDay3 = "replace_since = '" + dayText(3) + "'"

// incidents are run with the first export alone.
var incidents = map[string]func(h history, all table) []load{
	"campaigns": func(h history, all table) []load {
		h.columns = "contact time campaign"
		sent := people(h.r, 0, customers).with("contact", func(r row) string { return r["id"] }).withAll("time", all[0]["time"])
		return h.files(sent[:40].withAll("campaign", "one"), sent[20:].withAll("campaign", "two"))
	},
	"follow-ups": func(h history, all table) []load {
		return h.files(all, all.withTimes(h.layout, 9*time.Second).withAll("status", "confirmed"))
	},
	"rounded-times": func(h history, all table) []load {
		return h.files(all.withTimes(time.RFC3339Nano, 0), all, all.withTimes(h.layout, time.Second/2))
	},
	"shifted-times": func(h history, all table) []load { return h.files(all, all.withTimes(h.layout, time.Hour)) },
	"again": func(h history, all table) []load {
		return edited(h.files(all, all), 1, func(_ int, l *load) { l.clause = again })
	},
	"dry-run": func(h history, all table) []load {
		return edited(h.files(all.during(0, 5), all), 1, withOption("dry_run"))
	},
	"mended": func(h history, all table) []load {
		broken := all.withSome(h.r, "price", "soon")
		return edited(edited(h.files(broken, broken, all), 0, underOneName), 1, func(_ int, l *load) { l.clause = skipBad })
	},
	"after-deletions": func(h history, all table) []load {
		loads := h.files(all.during(0, 6), all)
		loads[1].before = "DELETE FROM purchase WHERE sku = 'p1'; DELETE CONTACT 'c1' NOW; DELETE CONTACT 'c2' NOW SUPPRESS (id); MERGE CONTACT 'c3' INTO 'c4'"
		return loads
	},
	"replaced-by-id": func(h history, all table) []load {
		h.columns += " line_id"
		loads := h.files(all, all.withSome(h.r, "status", "shipped"), slices.Concat(all, all[:20].withAll("status", "refunded")))
		loads[1].before = "ALTER EVENT purchase ID line_id"
		return edited(loads, 1, withOption("replace_by_id"))
	},
	"replaced-store": func(h history, all table) []load {
		return edited(edited(h.files(all, h.orders("B"), all.during(3, 8)), 0, byStore), 2, withOption(replaceFromDay3))
	},
	"replaced-by-few": func(h history, all table) []load {
		return edited(h.files(all, all.during(3, 8)[:10], nil), 1, withOption(replaceFromDay3))
	},
	"several-blocks": func(h history, _ table) []load {
		many := orders(h.r, "A", 5000)
		return h.files(many.during(0, 6), many.during(1, 8))
	},
	"by-address": func(h history, all table) []load {
		h.columns += " email"
		all = all.with("email", func(r row) string { return r["contact"] + "@example.com" })
		loads := edited(h.files(all.during(0, 5), all), 0, func(_ int, l *load) {
			l.list, l.clause = "(contact BY email = email, time = time, order_no = order_no, sku = sku)", skipBad
		})
		return append([]load{contactsLoad(people(h.r, 0, 50), "")}, loads...)
	},
	"contacts": func(h history, _ table) []load {
		twice := slices.Concat(people(h.r, 20, 60), people(h.r, 30, 40))
		return []load{contactsLoad(people(h.r, 0, 40), ""), contactsLoad(twice, ""), contactsLoad(twice.withSome(h.r, "age", "4.5"), "")}
	},
	"contacts-in-part": func(h history, _ table) (loads []load) {
		for i, option := range []string{"", "only_empty", "only_existing", "only_new"} {
			loads = append(loads, contactsLoad(people(h.r, 10*i, 10*i+40), option))
		}
		return loads
	},
}

func contactsLoad(rows table, option string) load {
	return load{table: "contacts", file: "people.csv", content: rows.csv(peopleColumns), option: option}
}

func loadScenarios(seed uint64) (all []scenario) {
	add := func(name string, e export, loads func(history, table) []load) {
		h := history{e, randomFor(seed, name)}
		all = append(all, byEachWay("load/"+name, e.schema, loads(h, h.orders("A")), e.ways...)...)
	}
	for _, name := range slices.Sorted(maps.Keys(histories)) {
		for _, e := range exports {
			add(name+"/"+e.name, e, histories[name])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(incidents)) {
		add(name, exports[0], incidents[name])
	}
	return all
}
