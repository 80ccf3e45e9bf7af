package incremental

// ValidUntil returns the last clock up to which the conditions are bound as they are under a clock, ms.
func (r *Rules) ValidUntil(clock int64) int64 { return r.at(clock).to }
