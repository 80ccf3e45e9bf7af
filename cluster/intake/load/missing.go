package load

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// missingRows implements delete_missing. After the whole source is committed, it deletes the contacts, objects or look-up rows
// that the source lacks.
type missingRows struct {
	Config
	options options
	option  *ast.Option
	limit   int64
	table   mirroredTable
	oldIDs  *diff.OldIDs // of the load

	// The stored keys are read before the source. A row that appears after that may be newer than the source, and stays.
	stored     *os.File
	storedSize int64

	named      []uint64 // the hashes of the source's keys; a collision only spares a row
	unreadRows bool     // some rows were rejected, so their ids are not known
}

// mirroredTable says how statements name the rows of a target.
type mirroredTable struct {
	noun string
	name string
	// first and second are the parts of a key, and whole is one text that has both. All are expressions.
	first, second, whole string
}

func mirroredTableOf(sch *schema.Schema, target ast.Ident) (_ mirroredTable, ok bool) {
	name := print.Name(ast.Ident{Name: target.Name})
	if target.Name == bind.ContactsTable {
		return mirroredTable{noun: "contact", name: target.Name, first: "id"}, true
	}
	if ev, ok := sch.Event(target.Name); ok {
		const whole = "concat(length(contact), ':', contact, id)"
		return mirroredTable{noun: "object", name: name, first: "contact", second: "id", whole: whole}, ev.Object
	}
	if t, ok := sch.Table(target.Name, false); ok {
		return mirroredTable{noun: "row", name: name, first: "CAST(" + print.Name(ast.Ident{Name: t.Key}) + " AS TEXT)"}, true
	}
	return mirroredTable{}, false
}

func (t *mirroredTable) selection() string {
	if t.second == "" {
		return fmt.Sprintf("SELECT %s FROM %s", t.first, t.name)
	}
	return fmt.Sprintf("SELECT %s, %s, %s FROM %s", t.first, t.second, t.whole, t.name)
}

// storedKey is a row of the selection.
type storedKey struct{ first, whole string }

func (t *mirroredTable) deletion(base string, keys []storedKey) client.Statement {
	s := client.Statement{Base: base, Text: fmt.Sprintf("DELETE FROM %s WHERE %s IN $ids", t.name, t.first), Params: map[string]any{"ids": firstsOf(keys)}}
	if t.second != "" {
		var wholes []string
		for _, key := range keys {
			wholes = append(wholes, key.whole)
		}
		s.Text += " AND " + t.whole + " IN $wholes"
		s.Params["wholes"] = wholes
	}
	return s
}

func firstsOf(keys []storedKey) (firsts []string) {
	for _, key := range keys {
		firsts = append(firsts, key.first)
	}
	return firsts
}

// beginMissingRows returns nil for a COPY without the option, and for one that creates its look-up.
func beginMissingRows(ctx context.Context, cfg Config) (_ *missingRows, err error) {
	m := &missingRows{Config: cfg, option: optionOf(cfg.Stmt, ast.OptionDeleteMissing)}
	if m.option == nil {
		return nil, nil
	}
	if err := m.readOptions(); err != nil {
		return nil, err
	}
	sch, err := cfg.Client.Schema(ctx, cfg.Base)
	if err != nil {
		return nil, err
	}
	table, ok := mirroredTableOf(sch, cfg.Stmt.Target)
	switch {
	case !ok && m.options.lookupKey != nil:
		return nil, nil
	case !ok || m.Stmt.By != nil:
		return nil, m.refusal("delete_missing takes contacts with their ids, objects, or the rows of a look-up").
			WithHint("events that a source lacks are removed by replace_since")
	}
	m.table = table
	// Checking now avoids loading the source only to find that the DELETE is refused.
	checked, err := cfg.Client.Check(ctx, cfg.Base, "DELETE FROM "+table.name+" WHERE FALSE")
	if err != nil {
		return nil, err
	}
	if checked.Error != nil {
		return nil, m.refusal("delete_missing cannot run: %s", checked.Error.Message)
	}
	ids, err := cfg.Client.Query(ctx, cfg.Base, table.selection(), "arrow")
	if isRefusal(err) {
		return nil, m.refusal("delete_missing cannot read the ids of all %ss: %s", table.noun, messageOf(err))
	}
	if err != nil {
		return nil, err
	}
	defer ids.Body.Close()
	m.stored, m.storedSize, err = spool(ids.Body)
	return m, err
}

func (m *missingRows) refusal(format string, args ...any) *diag.Error {
	return diag.New(diag.Invalid, m.option.At, format, args...)
}

func (m *missingRows) readOptions() (err error) {
	m.limit, err = strconv.ParseInt(m.option.Value, 10, 64)
	if err != nil || m.limit < 0 {
		return m.refusal("delete_missing is the largest number of rows that may be deleted").WithHint("write delete_missing = 1000")
	}
	m.options, err = readOptions(m.Stmt.Options)
	switch {
	case err != nil:
		return err
	case m.Stmt.Where != nil:
		return m.refusal("it is not clear whether delete_missing is to delete those whom WHERE leaves out").WithHint("filter the rows in the source, or run a DELETE FROM afterwards")
	case m.options.Silent:
		return m.refusal("a deletion cannot be kept from triggers").WithHint("load with triggers = false first, and then again with delete_missing")
	}
	return nil
}

// note records a batch's keys, after merges are resolved. m may be nil.
func (m *missingRows) note(mapped *ingest.Result, unread int, oldIDs *diff.OldIDs) {
	if m == nil {
		return
	}
	m.unreadRows = m.unreadRows || unread > 0
	m.oldIDs = oldIDs
	switch rows := mapped.Part.(type) {
	case *change.Upsert:
		m.noteKeys(&rows.IDs)
	case *change.Objects:
		for row, contact := range change.Contacts(rows) {
			m.named = append(m.named, xxh3.HashSeed(rows.Objects.At(row), xxh3.Hash(contact)))
		}
	}
	if mapped.Lookup != nil {
		m.noteKeys(&mapped.Lookup.Keys)
	}
}

func (m *missingRows) noteKeys(keys *change.Strings) {
	for i := range keys.Len() {
		m.named = append(m.named, xxh3.Hash(keys.At(i)))
	}
}

// count returns how many rows are missing, or why they may not be deleted.
func (m *missingRows) count(ctx context.Context) (missing int64, _ error) {
	if m.unreadRows {
		return 0, m.refusal("no %s was deleted, because the rejected rows may name any of them", m.table.noun).WithHint("correct these rows in the source")
	}
	slices.Sort(m.named)
	err := m.eachBatch(ctx, func(keys []storedKey) error {
		missing += int64(len(keys))
		return nil
	})
	switch {
	case err != nil:
		return 0, err
	case missing > m.limit:
		return 0, m.refusal("the source lacks %s, and at most %s may be deleted, so none was", counted(missing, m.table.noun), phrase.Thousands(m.limit)).
			WithHint("if the source is complete, run the statement once with delete_missing = %d", missing)
	case missing > 0 && len(m.named) == 0 && !m.options.allowEmpty:
		return 0, m.refusal("the source has no rows, so no %s was deleted", m.table.noun).WithHint("add allow_empty if all are to go")
	}
	return missing, nil
}

// finish deletes all missing rows, or none if they are too many.
func (m *missingRows) finish(ctx context.Context, report *Report) error {
	missing, err := m.count(ctx)
	if err != nil {
		return err
	}
	if m.options.DryRun {
		report.preview += "\n" + counted(missing, m.table.noun) + " that the source lacks would be deleted"
		return nil
	}
	var deleted int64
	err = m.eachBatch(ctx, func(keys []storedKey) error {
		answer, err := m.Client.Ask(ctx, m.table.deletion(m.Base, keys), "json")
		if err != nil {
			return err
		}
		deleted += int64(len(keys))
		return answer.Body.Close()
	})
	report.note(counted(deleted, m.table.noun) + " deleted that the source lacks")
	return err
}

// eachBatch anti-joins the stored keys with the source's, and calls use with batches of the missing ones.
func (m *missingRows) eachBatch(ctx context.Context, use func([]storedKey) error) error {
	const batchIDs = 1000
	records, err := ipc.NewReader(io.NewSectionReader(m.stored, 0, m.storedSize))
	if err != nil {
		return err
	}
	defer records.Release()
	var batch []storedKey
	for records.Next() {
		columns := records.Record().Columns()
		for i := range columns[0].Len() {
			key := storedKey{first: columns[0].ValueStr(i)}
			hash := xxh3.HashString(key.first)
			if m.table.second != "" {
				hash = xxh3.HashStringSeed(columns[1].ValueStr(i), hash)
				key.whole = columns[2].ValueStr(i)
			}
			if _, isNamed := slices.BinarySearch(m.named, hash); isNamed {
				continue
			}
			if len(batch) == batchIDs {
				if err := m.withoutTargets(ctx, batch, use); err != nil {
					return err
				}
				batch = nil
			}
			batch = append(batch, storedKey{strings.Clone(key.first), strings.Clone(key.whole)})
		}
	}
	if records.Err() != nil || len(batch) == 0 {
		return records.Err()
	}
	return m.withoutTargets(ctx, batch, use)
}

// withoutTargets calls use with keys, minus the contacts that took part in a merge during the load.
func (m *missingRows) withoutTargets(ctx context.Context, keys []storedKey, use func([]storedKey) error) error {
	targets, err := m.oldIDs.Targets(ctx, firstsOf(keys))
	keys = slices.DeleteFunc(keys, func(key storedKey) bool { return targets[key.first] })
	if err != nil || len(keys) == 0 {
		return err
	}
	return use(keys)
}

func (m *missingRows) close() {
	if m != nil {
		_ = m.stored.Close()
	}
}
