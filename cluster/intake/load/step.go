package load

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/write"
)

// Consecutive loads of a script are one change for live segments. Otherwise a new customer would be one without orders between the load
// of the customers and that of the orders. Each load stays an operation of its own, and all are ended together: a shard holds a
// contact's transitions back as long as any open operation has touched it.

// step is the operations of the loads that have finished and wait for the others.
type step struct{ held []*operation }

// CopyAll carries out consecutive COPYs into one base, and stops at the first that fails. tell gets the reports.
func CopyAll(ctx context.Context, all []Config, newProgress func() Progress, tell func(*Report)) error {
	for len(all) > 0 {
		n := lengthOfStep(all)
		if err := copyAsOneStep(ctx, all[:n], newProgress, tell); err != nil {
			return err
		}
		all = all[n:]
	}
	return nil
}

// lengthOfStep returns how many leading loads form one step. A dry run is a step of its own. A load with triggers = false ends its
// step, because it sets the baseline for later ones.
func lengthOfStep(all []Config) int {
	for i, cfg := range all {
		effects, _ := write.EffectsOf(cfg.Stmt.Options) // the load reports a mistake
		switch {
		case effects.DryRun:
			return max(i, 1)
		case effects.Silent:
			return i + 1
		}
	}
	return len(all)
}

func copyAsOneStep(ctx context.Context, all []Config, newProgress func() Progress, tell func(*Report)) (err error) {
	s := &step{}
	jobs := make([]copyJob, len(all))
	for i := range jobs {
		jobs[i].Config = all[i]
		if len(all) > 1 {
			jobs[i].step = s
		}
		defer jobs[i].close()
	}
	for i := 0; i < len(jobs) && err == nil; i++ {
		var report *Report
		err = fetchAhead(ctx, jobs[i:], newProgress)
		if err == nil {
			report, err = jobs[i].store(ctx)
		}
		jobs[i].close()
		if err != nil || i == len(jobs)-1 {
			report, err = s.end(ctx, report, err)
		}
		if report != nil {
			tell(report)
		}
	}
	return err
}

// fetchAhead fetches the first job and the queries that follow it, so that a database that fails does not leave half a step.
// delete_missing waits for its turn if it must see what an earlier load creates.
func fetchAhead(ctx context.Context, jobs []copyJob, newProgress func() Progress) error {
	for i := range jobs {
		stmt := jobs[i].Stmt
		createsItsRows := func(earlier copyJob) bool {
			return stmt.Target.Name == earlier.Stmt.Target.Name || stmt.Target.Name == bind.ContactsTable && earlier.mayCreateContacts(ctx)
		}
		waits := optionOf(stmt, ast.OptionDeleteMissing) != nil && slices.ContainsFunc(jobs[:i], createsItsRows)
		if i > 0 && optionOf(stmt, ast.OptionQuery) == nil || waits {
			return nil
		}
		jobs[i].Progress = newProgress()
		if err := jobs[i].fetch(ctx); err != nil {
			return err
		}
	}
	return nil
}

// mayCreateContacts is false if the target is known to be a look-up.
func (j *copyJob) mayCreateContacts(ctx context.Context) bool {
	if optionOf(j.Stmt, ast.OptionLookupKey) != nil {
		return false
	}
	sch, err := j.Client.Schema(ctx, j.Base)
	if err != nil { // the load reports it
		return true
	}
	_, isLookup := sch.Table(j.Stmt.Target.Name, false)
	_, isEvent := sch.Event(j.Stmt.Target.Name)
	return isEvent || !isLookup
}

// hold keeps the operation of a finished load alive.
func (s *step) hold(ctx context.Context, of *operation) {
	kept := &operation{client: of.client, base: of.base, running: of.running}
	kept.begin(ctx, of.running.Key)
	s.held = append(s.held, kept)
}

// end adds what triggers get to the report of the last load, which may be nil. After trouble with the server the operations stay open,
// because the script is to be run again.
func (s *step) end(ctx context.Context, last *Report, failure error) (*Report, error) {
	isFinal := failure == nil || isOwnFailure(failure)
	if failure != nil {
		var stop context.CancelFunc
		ctx, stop = context.WithTimeout(context.WithoutCancel(ctx), endTimeout)
		defer stop()
	}
	// The operation that releases a contact counts only transitions as silent as itself, and only the last can be silent.
	for _, op := range slices.Backward(s.held) {
		op.close()
		if !isFinal {
			continue
		}
		triggers, err := op.end(ctx)
		failure = cmp.Or(failure, err)
		if triggers != nil {
			last = cmp.Or(last, newReport())
			last.addTriggers(*triggers)
		}
	}
	return last, failure
}

func (r *Report) addTriggers(more protocol.Triggers) {
	r.triggers = cmp.Or(r.triggers, &protocol.Triggers{})
	for _, t := range more {
		all := *r.triggers
		i := slices.IndexFunc(all, func(had protocol.Triggered) bool { return had.Trigger == t.Trigger && had.Silenced == t.Silenced })
		if i < 0 {
			*r.triggers = append(all, t)
			continue
		}
		all[i].Entered += t.Entered
		all[i].Left += t.Left
	}
}
