package api

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/contactids"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A deletion never follows a merge: a job that removes duplicates after merging them must not delete the survivor. But a privacy request
// under a former id must not look fulfilled, so an erasure fails, after it has erased everybody else that it names.

// FormerID is the reason of the error for an erasure that names an id whose person lives on in another contact.
const FormerID diag.Reason = "FORMER_ID"

// mostNamedFormerIDs bounds the ids in a message.
const mostNamedFormerIDs = 20

// formerIDs are the ids of a deletion that were merged into contacts which it leaves.
type formerIDs struct {
	ids     []string
	targets []string // nil if the caller may not learn them
}

func (f formerIDs) count() int { return len(f.ids) }

func (f formerIDs) target(i int) string {
	if f.targets == nil {
		return "another contact"
	}
	return phrase.Text(f.targets[i])
}

func (x *execution) findFormerIDs(ctx context.Context, sch *schema.Schema, ids []string) (former formerIDs, _ error) {
	current, err := identity.Of(x.node, sch).Current(ctx, ids)
	if err != nil {
		return former, err
	}
	named := slices.Sorted(slices.Values(ids))
	mayRead := x.policy(sch).Roles.Has(auth.Read)
	for i, id := range ids {
		if _, isDeleted := slices.BinarySearch(named, current[i]); isDeleted {
			continue
		}
		former.ids = append(former.ids, id)
		if mayRead {
			former.targets = append(former.targets, current[i])
		}
	}
	return former, nil
}

// warnOfFormerIDs says where the data of merged ids is, for a deletion that names so many ids.
func (x *execution) warnOfFormerIDs(former formerIDs, named int) {
	for i, id := range former.ids[:min(former.count(), mostNamedFormerIDs)] {
		subject := "this id"
		if named > 1 {
			subject = phrase.Text(id)
		}
		x.warnOf(subject + " was merged into " + former.target(i) + ", which has its data and stays; to remove the person, delete that contact")
	}
	if more := former.count() - mostNamedFormerIDs; more > 0 {
		x.warnOf(fmt.Sprintf("%d more of the ids were merged into contacts that stay", more))
	}
}

// eraseAllBut erases those of some ids that are not former ones, and then returns the error that names these.
func (x *execution) eraseAllBut(ctx context.Context, sch *schema.Schema, ids []string, attrs []schema.Attribute, former formerIDs) error {
	spared := slices.Sorted(slices.Values(former.ids))
	others := slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		_, isFormer := slices.BinarySearch(spared, id)
		return isFormer
	})
	if len(others) == 0 {
		return former.refusal("nobody was erased")
	}
	done, _, err := x.suppressAndDelete(ctx, sch, others, attrs, true, x.idempotentBatch(sch))
	x.countWrite(done, 0)
	if err == nil {
		err = x.checkStoresHaveErasures(ctx)
	}
	if err != nil {
		return err
	}
	return former.refusal("the other ids are erased")
}

// refuseFormerIDs follows an erasure by a condition. It fails if the condition has an id whose person still has a contact.
func (x *execution) refuseFormerIDs(ctx context.Context, sch *schema.Schema, stmt *ast.DeleteContacts) error {
	former, err := x.findFormerIDs(ctx, sch, contactids.Selected(stmt, sch, x.req.Params))
	if err != nil || former.count() == 0 {
		return err
	}
	return former.refusal(phrase.Counted(x.written.Deleted, "other contact") + " erased")
}

// refusal returns the error of an erasure. outcome says what it has done.
func (f formerIDs) refusal(outcome string) error {
	var merges []string
	for i, id := range f.ids[:min(f.count(), mostNamedFormerIDs)] {
		merges = append(merges, phrase.Text(id)+" was merged into "+f.target(i))
	}
	text := strings.Join(merges, ", ")
	if more := f.count() - len(merges); more > 0 {
		text += fmt.Sprintf(", and %d more of the ids into other contacts", more)
	}
	refusal := diag.New(diag.Conflict, diag.Span{}, "%s, where the data stays; %s", text, outcome).Because(FormerID)
	if f.targets == nil {
		return refusal.WithHint("to erase the person, name the contact that SHOW CONTACT gives for this id; that needs the role read")
	}
	return refusal.WithHint("to erase the person, write DELETE CONTACT %s NOW", f.target(0))
}
