package live

// CommandWaits says whether a command waits for the shard.
func (s *Shard) CommandWaits() bool { return s.waiting.Load() }
