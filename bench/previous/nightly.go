package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// nightlyJob runs one statement on the export of each night.
type nightlyJob struct {
	name    string
	columns string // beside orderColumns
	// export changes the orders of the last days. It may be nil.
	export func(recent table, night int) table
	load   load // $NIGHT and $SINCE stand for the night's number and the first day of its export
}

const (
	exportedDays   = 3
	replacesExport = "replace_since = '$SINCE'"
	batchLabel     = "(*, batch = 'since-$SINCE.csv')"
)

var nightlyJobs = []nightlyJob{
	{name: "label-and-range", export: withoutCancelled, load: load{list: batchLabel, option: replacesExport}},
	{name: "label-and-key", export: shippedNextDay, load: load{list: batchLabel, option: "rows = 'corrected', key = (order_no)"}},
	{name: "label-alone", load: load{list: batchLabel}},
	{name: "undated-label", export: withoutCancelled, load: load{list: "(*, batch = 'night-$NIGHT.csv')", option: replacesExport}},
	{name: "status", export: shippedNextDay},
	{name: "changed-orders", export: func(recent table, night int) table {
		return slices.DeleteFunc(shippedNextDay(recent, night).during(night-2, night), func(r row) bool { return r["status"] == "shipped" && r["sku"] > "p2" })
	}},
	{name: "loader-columns", columns: "row_id load_id", export: func(recent table, night int) table {
		rowID := func(r row) string { return fmt.Sprintf("r%x", randomFor(uint64(night), r["order_no"]).Uint64()) }
		return recent.with("row_id", rowID).withAll("load_id", fmt.Sprint("run-", night))
	}},
	{name: "rare-value-deleted", columns: "currency", export: withoutCancelled, load: load{option: replacesExport}},
	{name: "guest-order", load: load{option: replacesExport, clause: skipBad}, export: func(recent table, night int) table {
		return append(withoutCancelled(recent, night), recent[len(recent)-1:].withAll("contact", "")...)
	}},
}

func shippedNextDay(recent table, night int) table {
	return slices.Concat(recent.during(0, night-1).withAll("status", "shipped"), recent.during(night-1, night))
}

// withoutCancelled leaves out the order in dollars after its first night.
func withoutCancelled(recent table, night int) table {
	return slices.DeleteFunc(slices.Clone(recent), func(r row) bool { return r["currency"] == "USD" && r["time"] < dayText(night-1) })
}

func (job nightlyJob) loads(all table) (loads []load) {
	for night := exportedDays; night <= days; night++ {
		rows := all.during(night-exportedDays, night)
		if job.export != nil {
			rows = job.export(rows, night)
		}
		ofNight := strings.NewReplacer("$NIGHT", fmt.Sprint(night), "$SINCE", dayText(night-exportedDays))
		loads = append(loads, load{
			table: "purchase", file: "export.csv", content: rows.csv(orderColumns + " " + job.columns),
			list: ofNight.Replace(job.load.list), option: ofNight.Replace(job.load.option), clause: job.load.clause,
		})
	}
	return loads
}

// nightlyScenarios run each job for a small shop and a larger one, because COPY weighs its evidence by counts.
func nightlyScenarios(seed uint64) (all []scenario) {
	for _, perDay := range []int{10, 60} {
		lines := orders(randomFor(seed, "nightly"), "A", perDay*days).withTimes(time.DateTime, 0).withAll("currency", "EUR")
		placed := slices.DeleteFunc(lines, func(r row) bool { return !strings.HasSuffix(r["line_id"], "-0") })
		placed[len(placed)/2]["currency"] = "USD"
		for _, job := range nightlyJobs {
			s := byEachWay(fmt.Sprintf("nightly/%s/%d", job.name, perDay), orderSchema, job.loads(placed), uploadWay)[0]
			all = append(all, s)
		}
	}
	return all
}
