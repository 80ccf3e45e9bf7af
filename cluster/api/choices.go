package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// SELECT and DELETE FROM on names.ChoicesTable.

// undoRule has the roles of SUBSCRIBE CONTACTS WHERE.
var undoRule = policy.Base("TAKE BACK CHOICES", auth.Ingest|auth.Read).AuditedFirst()

func selectionOf(scan *relational.TableScan) consent.Selection {
	return consent.Selection{Channel: scan.Sought[scan.Table.Key], Contact: scan.Sought[names.Contact]}
}

// permitScan refuses a caller who may not read a look-up, a list, or some choices or transitions.
func permitScan(p policy.Policy, scan *relational.TableScan, sch *schema.Schema) error {
	if names.IsTransitions(scan.Table) {
		return p.PermitTransitions(segmentsOfScan(scan, sch))
	}
	if scan.Table.Refusals {
		return p.PermitChoices(selectionOf(scan).Tables(sch))
	}
	return p.PermitTable(scan.Table)
}

// rowListing is the rows of a table that is computed for a statement.
type rowListing interface {
	EachRow(use func([]schema.Value) bool)
}

// listComputedTables reads the choices and the transitions for each scan of them in a tree.
func listComputedTables(ctx context.Context, x *execution, tree *relational.Plan, sch *schema.Schema) (_ map[*schema.Table]rowListing, err error) {
	listings := map[*schema.Table]rowListing{}
	for _, scan := range tree.Tables {
		switch {
		case scan.Table.Refusals:
			listings[scan.Table], err = consent.Of(x.node, sch).List(ctx, selectionOf(scan), x.planMemory.add)
		case names.IsTransitions(scan.Table):
			listings[scan.Table], err = listTransitions(ctx, x, scan, sch, tree.Clock)
		}
		if err != nil {
			return nil, err
		}
	}
	return listings, nil
}

// isUndo says whether a statement deletes from the choices, and not from a base's own table of that name.
func isUndo(x *execution, deletion *ast.DeleteEvents) bool {
	sch, exists := x.node.FindSchema(x.req.Base)
	return exists && names.IsChoices(sch, deletion.From.Name)
}

// orUndo extends the handler of DELETE FROM. It goes by the rule under which the statement was admitted, since the schema may change.
func orUndo(ofRows handler[*ast.DeleteEvents]) handler[*ast.DeleteEvents] {
	h := ofRows
	h.check = func(x *execution, stmt *ast.DeleteEvents, sch *schema.Schema, opt bind.Options) error {
		if !names.IsChoices(sch, stmt.From.Name) && !stmt.DryRun && !stmt.Silent {
			return ofRows.check(x, stmt, sch, opt)
		}
		_, err := planChosenRows(x, stmt, sch, opt)
		return err
	}
	h.run = func(x *execution, ctx context.Context, stmt *ast.DeleteEvents) error {
		if x.rule != undoRule && !stmt.DryRun && !stmt.Silent {
			return ofRows.run(x, ctx, stmt)
		}
		return undoChoices(ctx, x, stmt)
	}
	return h
}

// planChosenRows plans the query for all columns of the rows to take back.
func planChosenRows(x *execution, stmt *ast.DeleteEvents, sch *schema.Schema, opt bind.Options) (*writeQuery, error) {
	if err := x.checkLeadingWith(stmt, sch, opt); err != nil {
		return nil, err
	}
	if !names.IsChoices(sch, stmt.From.Name) {
		return nil, diag.New(diag.Invalid, stmt.From.At, "%s is a table of the base's own, and not the choices of its channels", phrase.Name(stmt.From.Name)).
			WithHint("rename that table to take choices back")
	}
	if stmt.Returning != nil {
		return nil, names.UnknownTarget(sch, stmt.From)
	}
	if err := cmp.Or(names.CheckBase(stmt.Base, sch.Name), bind.CheckParameters(stmt, opt.Params)); err != nil {
		return nil, err
	}
	rows := write.ChangedRows(stmt)
	rows.Items = []ast.Item{{Star: true, Of: cmp.Or(stmt.As, &stmt.From), At: stmt.From.At}}
	write.Join(rows, stmt.Using)
	return x.planStoredQuery(rows, sch, opt)
}

// rowSet has the hashes of some rows. Choices need no key, since a condition cannot tell equal rows apart.
type rowSet struct {
	hashes  map[xxh3.Uint128]bool
	scratch section.Encoder
}

func (s *rowSet) hash(row []schema.Value) xxh3.Uint128 {
	s.scratch.B = s.scratch.B[:0]
	for _, v := range row {
		s.scratch.Uint(uint64(v.I))
		s.scratch.Bytes([]byte(v.S))
	}
	return xxh3.Hash128(s.scratch.B)
}

func (s *rowSet) has(row []schema.Value) bool { return s.hashes[s.hash(row)] }

func planUndo(ctx context.Context, x *execution, q *writeQuery, record consent.Record) (*consent.Undo, error) {
	const chosenRowBytes = 120 // its hash, and the places of its copies
	chosen := rowSet{hashes: map[xxh3.Uint128]bool{}}
	var rows int64
	var err error
	x.planMemory.reusing(func() {
		err = x.scanRows(ctx, q, func(row []schema.Value) error {
			chosen.hashes[chosen.hash(row)] = true
			rows++
			return x.planMemory.add(chosenRowBytes)
		})
	})
	if err := cmp.Or(err, x.planMemory.add(rows*chosenRowBytes)); err != nil || rows == 0 {
		return &consent.Undo{}, err
	}
	listing, err := record.List(ctx, consent.Selection{}, x.planMemory.add)
	if err != nil {
		return nil, err
	}
	return record.PlanUndo(listing, chosen.has), nil
}

func undoChoices(ctx context.Context, x *execution, stmt *ast.DeleteEvents) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	q, err := planChosenRows(x, stmt, sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	if err := x.checkSilence(sch, stmt.Silent, anyChoices); err != nil {
		return err
	}
	record := consent.Of(x.node, sch)
	if err := record.PrepareUndo(ctx); err != nil {
		return err
	}
	undo, err := planUndo(ctx, x, q, record)
	if err != nil {
		return err
	}
	if undo.Shared > 0 {
		x.addWarning(diag.Warning{
			Msg:  "the address keeps " + phrase.Counted(uint64(undo.Shared), "choice") + " of these, which another contact has too",
			Hint: "choose the rows of all its contacts, by address",
		})
	}
	if undo.Folded > 0 {
		x.addWarning(diag.Warning{
			Msg:  "this includes " + phrase.Counted(uint64(undo.Folded), "choice") + " that several statements have made, and one of those may have been right",
			Hint: "load your real suppression lists again, with a REASON of their own",
		})
	}
	rows, effects := describeUndo(undo)
	x.told.Undone = &protocol.Undone{Freed: undo.Freed, StillRefused: undo.StillRefused, RefusedAgain: undo.RefusedAgain}
	if stmt.DryRun {
		return x.to.Message("dry run: " + phrase.Counted(rows, "choice") + " would be taken back" + effects)
	}
	if err := undo.Store(silencedIf(ctx, stmt.Silent, transition.Write)); err != nil {
		return err
	}
	x.written.Removed += rows
	return x.to.Message(phrase.Counted(rows, "choice") + " taken back" + effects)
}

func describeUndo(undo *consent.Undo) (rows uint64, effects string) {
	var kinds []string
	for _, kind := range slices.Sorted(maps.Keys(undo.ByKind)) {
		rows += uint64(undo.ByKind[kind])
		kinds = append(kinds, phrase.Counted(uint64(undo.ByKind[kind]), kind))
	}
	if rows == 0 {
		return 0, ""
	}
	effects = fmt.Sprintf(" (%s); %s no longer refused, %d still refused", strings.Join(kinds, ", "), phrase.Counted(uint64(undo.Freed), "contact"), undo.StillRefused)
	if undo.RefusedAgain > 0 {
		effects += fmt.Sprintf(", %d refused again", undo.RefusedAgain)
	}
	return rows, effects
}
