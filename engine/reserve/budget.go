package reserve

// Budget bounds what a decoder makes of its input. Dictionaries, runs and compression let a few bytes stand for gigabytes, so the
// length of the input bounds nothing. It is used by one goroutine at a time.
type Budget struct {
	Limit int64 // bytes
	Over  error // the refusal beyond Limit
	Lease Lease // covers the most that was in use at once
	used  int64
}

// Take counts bytes, or returns why there is no room for them.
func (b *Budget) Take(bytes int) error {
	used := b.used + int64(bytes)
	if used > b.Limit {
		return b.Over
	}
	if err := b.Lease.Cover(used); err != nil {
		return err
	}
	b.used = used
	return nil
}

// Give takes bytes back that are no longer in use.
func (b *Budget) Give(bytes int) { b.used -= int64(bytes) }
