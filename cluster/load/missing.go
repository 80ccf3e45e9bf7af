package load

import (
	"context"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
)

// missingContacts is the option delete_missing: it deletes the contacts that the source lacks, after the whole source is in.
type missingContacts struct {
	Config
	options options
	option  *ast.Option
	limit   int64

	// The ids of the base are read before the source. A contact that appears after that may be newer than the source, and stays.
	stored     *os.File
	storedSize int64

	named      []uint64 // the hashes of the source's ids; a collision only spares a contact
	unreadRows bool     // some rows were rejected, so their ids are not known
}

// beginMissingContacts returns nil for a COPY without the option.
func beginMissingContacts(ctx context.Context, cfg Config) (_ *missingContacts, err error) {
	m := &missingContacts{Config: cfg, option: optionOf(cfg.Stmt, ast.OptionDeleteMissing)}
	if m.option == nil {
		return nil, nil
	}
	if err := m.readOptions(); err != nil {
		return nil, err
	}
	checked, err := cfg.Client.Check(ctx, cfg.Base, "DELETE FROM contacts WHERE FALSE")
	if err != nil {
		return nil, err
	}
	if checked.Error != nil {
		return nil, m.refusal("delete_missing cannot run: %s", checked.Error.Message)
	}
	ids, err := cfg.Client.Query(ctx, cfg.Base, "SELECT id FROM contacts", "arrow")
	if isRefusal(err) {
		return nil, m.refusal("delete_missing cannot read the ids of all contacts: %s", messageOf(err))
	}
	if err != nil {
		return nil, err
	}
	defer ids.Body.Close()
	m.stored, m.storedSize, err = spool(ids.Body)
	return m, err
}

func (m *missingContacts) refusal(format string, args ...any) *diag.Error {
	return diag.New(diag.Invalid, m.option.At, format, args...)
}

func (m *missingContacts) readOptions() (err error) {
	m.limit, err = strconv.ParseInt(m.option.Value, 10, 64)
	if err != nil || m.limit < 0 {
		return m.refusal("delete_missing is the largest number of contacts that may be deleted").WithHint("write delete_missing = 1000")
	}
	m.options, err = readOptions(m.Stmt.Options)
	switch {
	case err != nil:
		return err
	case m.Stmt.Target.Name != bind.ContactsTable || m.Stmt.By != nil:
		return m.refusal("delete_missing takes contacts with their ids").WithHint("events that a source lacks are removed by replace_since")
	case m.Stmt.Where != nil:
		return m.refusal("it is not clear whether delete_missing is to delete those whom WHERE leaves out").WithHint("filter the rows in the source, or run a DELETE FROM afterwards")
	case m.options.Silent:
		return m.refusal("a deletion cannot be kept from triggers").WithHint("load with triggers = false first, and then again with delete_missing")
	}
	return nil
}

// note takes the rows of a batch, once they have followed their merges. m and rows may be nil.
func (m *missingContacts) note(rows change.Part, unread int) {
	if m == nil {
		return
	}
	m.unreadRows = m.unreadRows || unread > 0
	if contacts, ok := rows.(*change.Upsert); ok {
		for i := range contacts.IDs.Len() {
			m.named = append(m.named, xxh3.Hash(contacts.IDs.At(i)))
		}
	}
}

// finish deletes all missing contacts, or none if they are too many.
func (m *missingContacts) finish(ctx context.Context, report *Report) error {
	if m.unreadRows {
		return m.refusal("no contact was deleted, because the rejected rows may name any of them").WithHint("correct these rows in the source")
	}
	slices.Sort(m.named)
	var missing, deleted int64
	err := m.eachBatch(func(ids []string) error {
		missing += int64(len(ids))
		return nil
	})
	switch {
	case err != nil:
		return err
	case missing > m.limit:
		return m.refusal("the source lacks %s, and at most %s may be deleted, so none was", counted(missing, "contact"), phrase.Thousands(m.limit)).
			WithHint("if the source is complete, run the statement once with delete_missing = %d", missing)
	case missing > 0 && len(m.named) == 0 && !m.options.allowEmpty:
		return m.refusal("the source has no rows, so no contact was deleted").WithHint("add allow_empty if all are to go")
	case m.options.DryRun:
		report.preview += "\n" + counted(missing, "contact") + " that the source lacks would be deleted"
		return nil
	}
	err = m.eachBatch(func(ids []string) error {
		deletion := client.Statement{Base: m.Base, Text: "DELETE FROM contacts WHERE id IN $ids", Params: map[string]any{"ids": ids}}
		answer, err := m.Client.Ask(ctx, deletion, "json")
		if err != nil {
			return err
		}
		deleted += int64(len(ids))
		return answer.Body.Close()
	})
	report.note(counted(deleted, "contact") + " deleted that the source lacks")
	return err
}

// eachBatch hands out the missing ids.
func (m *missingContacts) eachBatch(use func(ids []string) error) error {
	const batchIDs = 1000
	records, err := ipc.NewReader(io.NewSectionReader(m.stored, 0, m.storedSize))
	if err != nil {
		return err
	}
	defer records.Release()
	var batch []string
	for records.Next() {
		ids := records.Record().Column(0)
		for i := range ids.Len() {
			id := ids.ValueStr(i)
			if _, isNamed := slices.BinarySearch(m.named, xxh3.HashString(id)); isNamed {
				continue
			}
			if len(batch) == batchIDs {
				if err := use(batch); err != nil {
					return err
				}
				batch = nil
			}
			batch = append(batch, strings.Clone(id))
		}
	}
	if records.Err() != nil || len(batch) == 0 {
		return records.Err()
	}
	return use(batch)
}

func (m *missingContacts) close() {
	if m != nil {
		_ = m.stored.Close()
	}
}
