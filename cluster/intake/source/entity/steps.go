package entity

import (
	"slices"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
)

// Several updates of an object may have the same version. Each says what it has changed, so together they form a path, whose end is the
// object's state. A late update can show that an earlier arrival was the last. So the note keeps all updates of the newest version with
// their rows, and each message writes the row of the last of them in place of its own.

// maxSteps is how many updates of one version are kept.
const maxSteps = 32

// stepsAt returns the updates of a version in the order of their arrival: those in the entry, and then those of some messages.
func stepsAt(version int64, entry identity.Entry, messages []*preset.Message) (steps []preset.Step) {
	if n := noteOf(entry); entry.Time == version && n.Step != (preset.Step{}) {
		steps = append(n.EarlierSteps, n.Step)
	}
	for _, m := range messages {
		if m.Version == version && m.Step != (preset.Step{}) && !slices.Contains(steps, m.Step) {
			steps = append(steps, m.Step)
		}
	}
	return steps[max(0, len(steps)-maxSteps):]
}

// lastStep returns the update that leads to a state which no other leaves for good. Where several or none do, as with a missing update or
// a change and its reversal, it is the one that arrived last.
func lastStep(steps []preset.Step) preset.Step {
	left, reached := map[uint64]int{}, map[uint64]int{}
	for _, s := range steps {
		if s.From != s.To {
			left[s.From]++
			reached[s.To]++
		}
	}
	for _, s := range slices.Backward(steps) {
		if left[s.To] == 0 || reached[s.To] > left[s.To] {
			return s
		}
	}
	return steps[len(steps)-1]
}

// ChooseRows gives each update of one entity the row of the last update with its version, as far as the entry shows that. It must be called
// before the rows are mapped.
func ChooseRows(entry identity.Entry, messages []*preset.Message) {
	for version, ofVersion := range updatesByVersion(messages) {
		if last := lastStep(stepsAt(version, entry, ofVersion)); last.Row != "" {
			for _, m := range ofVersion {
				m.Rows[0].JSON = []byte(last.Row)
			}
		}
	}
}

func updatesByVersion(messages []*preset.Message) map[int64][]*preset.Message {
	updates := map[int64][]*preset.Message{}
	for _, m := range messages {
		if m.Step != (preset.Step{}) && len(m.Rows) > 0 {
			updates[m.Version] = append(updates[m.Version], m)
		}
	}
	return updates
}

// orderSteps decides about the updates among the reports, now that the entry is locked. It fails if ChooseRows would choose otherwise now.
func (s *state) orderSteps() error {
	messages := make([]*preset.Message, len(s.reports))
	for i, r := range s.reports {
		messages[i] = r.Message
	}
	s.steps = map[int64][]preset.Step{}
	s.superseded = map[*preset.Message]bool{}
	for version, updates := range updatesByVersion(messages) {
		if version < s.entry.Time {
			continue
		}
		s.steps[version] = stepsAt(version, s.entry, updates)
		last := lastStep(s.steps[version])
		before := stepsAt(version, s.entry, nil)
		isStored := len(before) > 0 && lastStep(before) == last
		for _, m := range updates {
			s.superseded[m] = m.Step != last && (isStored || last.Row == "")
			if !s.superseded[m] && string(m.Rows[0].JSON) != last.Row {
				return errChanged
			}
		}
	}
	return nil
}

// noteSteps keeps the updates of the entry's version.
func (s *state) noteSteps() {
	if steps := s.steps[s.entry.Time]; steps != nil {
		s.note.EarlierSteps, s.note.Step = steps[:len(steps)-1], steps[len(steps)-1]
	}
}
