package backup

import (
	"errors"
	"time"
)

// Retention says which backups of a database stay: the newest ones, and the last one of each of the newest days, weeks and months
// that have one. Periods without a backup do not count, so a server that was off for a year loses none by that. Days are those of
// UTC, and weeks begin on Monday.
type Retention struct {
	Newest, Days, Weeks, Months int
}

// Check refuses a retention that keeps nothing.
func (r Retention) Check() error {
	if min(r.Newest, r.Days, r.Weeks, r.Months) < 0 || r == (Retention{}) {
		return errors.New("at least one backup must be kept")
	}
	return nil
}

// sieve applies a Retention to the backups of one database, which it is shown from the newest to the oldest.
type sieve struct {
	left             Retention
	day, week, month int // of the backup before
}

func (s *sieve) keeps(at time.Time) bool {
	at = at.UTC()
	weekYear, week := at.ISOWeek()
	kept := s.left.Newest > 0
	s.left.Newest--
	count := func(left, last *int, period int) {
		if *left > 0 && period != *last {
			*left, *last, kept = *left-1, period, true
		}
	}
	count(&s.left.Days, &s.day, at.Year()*1000+at.YearDay())
	count(&s.left.Weeks, &s.week, weekYear*100+week)
	count(&s.left.Months, &s.month, at.Year()*100+int(at.Month()))
	return kept
}
