package schema

// LengthenRetention gives the event types of a schema that is being edited each longer KEEP that they have in another, and says whether
// there was one.
func (s *Schema) LengthenRetention(other *Schema) (changed bool) {
	for i := range s.Events {
		ev := &s.Events[i]
		if kept, exists := other.EventByID(ev.ID); exists && ev.Keep != 0 && kept.Keep > ev.Keep {
			ev.Keep = kept.Keep
			changed = true
			if ev.IsHistory() {
				ev.History.ForgetBefore(kept.History.Known)
			}
		}
	}
	return changed
}
