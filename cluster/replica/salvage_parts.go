package replica

import (
	"errors"
	"fmt"
	"io"

	"github.com/musterdb/muster/cluster/internal/sharedpart"
)

// Salvager is a state machine whose parts are independent, so that a start with Config.Recover loses only those that are damaged.
type Salvager interface {
	// GiveUp returns what the next Restore is to read in the place of a part. From then on, Apply leaves out the commands that need it.
	GiveUp(part string) (standIn []byte)
	// EndSalvage is called when the log has been replayed.
	EndSalvage()
}

// salvageParts restores the newest image without the parts that cannot be read, and replays the log. It fails if more
// than parts is damaged.
func (r *recovery) salvageParts(sm Salvager) error {
	id := r.damaged[0]
	m, err := r.images.load(id)
	if err != nil {
		return r.firstDamage
	}
	defer sm.EndSalvage()
	r.standIns = map[string][]byte{}
	for _, p := range m.parts {
		if err := r.images.parts.copyTo(io.Discard, p); err != nil {
			r.cfg.lost(fmt.Sprintf("group %s goes on without a file that cannot be read: %v", r.cfg.Name, err))
			r.standIns[p.Name] = sm.GiveUp(p.Name)
			// A shared part has no framing of its own, so what is to be skipped must keep its length.
			if sharedpart.IsName(p.Name) {
				r.standIns[p.Name] = make([]byte, p.Bytes)
			}
		}
	}
	if err := r.tryImage(id); err != nil {
		return err
	}
	r.latest = decodeMembership(r.configIndex, r.config)
	r.previous = r.latest
	logErr := r.readLog()
	if logErr != nil && !errors.Is(logErr, ErrDamaged) && !errors.Is(logErr, errLogEndsEarly) {
		return logErr
	}
	// No later start may replay these entries, since it would not leave out the same ones.
	if err := r.images.write(r.fsm, imageOptions{alone: true, afresh: true}); err != nil {
		return fmt.Errorf("group %s: writing a snapshot of what could be read: %w", r.cfg.Name, err)
	}
	r.imaged = r.index
	if imageID(r.index, r.term) == id { // the new image has taken its place
		r.damaged = r.damaged[1:]
	}
	return logErr
}
