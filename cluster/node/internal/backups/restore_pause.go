package backups

import (
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// pausedByRestore is what SHOW TRIGGERS says of a trigger that ran in the backup.
const pausedByRestore = "restored from a backup; RESUME TRIGGER sends again what was sent since, and RESUME TRIGGER … SKIP BEFORE leaves that out"

// pauseTriggers keeps a restored server from sending: it may be a drill, and it does not know what was sent after the backup. It runs
// after replayProtections, so that it offers no RESUME for what was stopped since.
func (rs *Restorer) pauseTriggers(ctx context.Context) error {
	for _, sch := range rs.cat.Bases() {
		resume, err := rs.pauseTriggersOf(ctx, sch)
		if err != nil {
			return err
		}
		if len(resume) > 0 {
			rs.cfg.Logger.Warn("the restored triggers are paused", "base", sch.Name, "resume", strings.Join(resume, "; "))
		}
	}
	return nil
}

// pauseTriggersOf returns the statements that undo it.
func (rs *Restorer) pauseTriggersOf(ctx context.Context, sch *schema.Schema) (resume []string, _ error) {
	ran, err := rs.cat.PauseTriggers(ctx, sch, pausedByRestore, rs.host.ProposeCatalog)
	for _, t := range ran {
		if statement := resumeStatement(senderOf(rs.cat, t)); !slices.Contains(resume, statement) {
			resume = append(resume, statement)
		}
	}
	return resume, err
}

func resumeStatement(subject catalog.Subject) string {
	return "RESUME " + strings.ToUpper(string(subject.Kind)) + " " + phrase.WholeName(subject.Name)
}
