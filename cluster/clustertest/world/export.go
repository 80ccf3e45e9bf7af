package world

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// export is the shop's database at one moment, as files.
type export struct{ customers, invoices exportFile }

type exportFile struct {
	lines []string
	facts []*fact
}

func (f *exportFile) add(line string, facts ...*fact) {
	f.lines = append(f.lines, line)
	f.facts = append(f.facts, facts...)
}

func (w *world) takeExport() *export {
	e := new(export)
	e.customers.add("id,email," + w.consentColumn())
	for _, p := range w.people {
		for _, a := range p.accountsAtShop() {
			e.customers.add(a.id+","+a.record.address+","+a.record.consent(), w.factsOfRecord(a, asAttribute, true)...)
		}
	}
	e.invoices.add("contact,time,order_id,total")
	for _, o := range w.orders {
		e.invoices.add(fmt.Sprintf("%s,%s,%s,%d", o.account.id, iso(o.placed), o.id, o.total), o.reportTo(invoices))
	}
	return e
}

// load is the nightly job. Sometimes it gets yesterday's files, but never older ones than it has loaded before.
func (t turn) load() bool {
	today := t.takeExport()
	loaded := today
	if t.yesterdaysExport != nil && t.oneIn(3) {
		loaded = t.yesterdaysExport
	}
	t.yesterdaysExport = today
	var retry sync.WaitGroup
	if t.oneIn(2) { // the scheduler takes the job for dead, and starts it again from another folder
		delay := upTo(t.random, 30*time.Millisecond)
		t.spawn(&retry, func() {
			t.sleep(delay)
			t.loadExport(loaded)
		})
	}
	t.loadExport(loaded)
	t.outside(retry.Wait)
	return true
}

func (w *world) loadExport(e *export) {
	options := "rows = 'corrected', key = (order_id)"
	if w.has(invoicesWithID) {
		options = "replace_by_id"
	}
	err := w.copyFile("COPY contacts FROM '%s'", &e.customers)
	if err == nil {
		err = w.copyFile("COPY invoice FROM '%s' WITH ("+options+")", &e.invoices)
	}
	// Law 5 lets Muster refuse an order that has passed to another account. The operator follows the refusal's advice.
	if isRefusedLoad(err) {
		err = w.copyFile("COPY invoice FROM '%s' WITH ("+options+", replace_since = '2020-01-01', allow_removal)", &e.invoices)
	}
	if err != nil {
		w.violate(requestFailed, nil, "the nightly job: %s", err)
	}
}

func isRefusedLoad(err error) bool {
	return err != nil && strings.Contains(err.Error(), "that another contact has")
}

// copyFile runs a COPY again until it succeeds, as a job's scheduler does.
func (w *world) copyFile(form string, f *exportFile) error {
	if len(f.facts) == 0 {
		return nil
	}
	path := filepath.Join(w.dir, fmt.Sprint("export", w.newID(), ".csv"))
	if err := os.WriteFile(path, []byte(strings.Join(f.lines, "\n")+"\n"), 0o600); err != nil {
		return err
	}
	statement := fmt.Sprintf(form, path)
	defer begin(&w.loads.deliveries)()
	return w.persist(statement+" with the lines "+strings.Join(f.lines, " "), f.facts, func() (err error) {
		node := w.anyNode()
		w.outside(func() { err = w.deployment.Copy(w.ctx, node, shopBase, statement) })
		return err
	})
}

// update is a job of several statements that read rows and write them back.
func (t turn) update() bool {
	for range 1 + t.random.IntN(6) {
		if t.oneIn(4) {
			t.run("UPDATE contacts SET level = coalesce(level, 0) + 1 WHERE TRUE")
		} else {
			t.run("UPDATE card SET points = points + 1 WHERE TRUE", &t.objectUpdates)
		}
	}
	return true
}
