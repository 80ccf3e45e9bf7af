package scalar

// Stoppable is a Row whose statement can be ended. Those who evaluate look for that between rows. One row can be much work too, so it
// is also asked within a large expression, before a long text is read, and within an aggregate of many events.
type Stoppable interface {
	// Stopped returns the error with which the statement has ended, or nil. It must take only nanoseconds.
	Stopped() error
}

const (
	// nodesPerCheck is a prime, so that in an expression which repeats a part the checks fall on each of its nodes in turn.
	nodesPerCheck = 61
	// longText is the length in bytes from which a text takes far longer to read than a check.
	longText = 256
	// stepsPerCheck is the number of values or comparisons of an aggregate between two checks.
	stepsPerCheck = 256
)

func stopped(r Row) error {
	if s, ok := r.(Stoppable); ok {
		return s.Stopped()
	}
	return nil
}

// stoppedBefore checks before a long text or a large set is worked on.
func stoppedBefore(r Row, v *Value) error {
	if len(v.S)+len(v.Set) < longText {
		return nil
	}
	return stopped(r)
}

// checked returns a node that first asks whether the statement has ended.
func checked[T any](node func(Row) (T, error)) func(Row) (T, error) {
	return func(r Row) (T, error) {
		if err := stopped(r); err != nil {
			var none T
			return none, err
		}
		return node(r)
	}
}

// ended counts a step of an aggregate, and says whether its statement has ended. The error is then in g.err.
func (g *Aggregator) ended() bool {
	g.steps++
	if g.steps%stepsPerCheck == 0 && g.Statement != nil {
		g.err = g.Statement.Stopped()
	}
	return g.err != nil
}

// compare is CompareAllDigits for a sort. Once the statement has ended all values are equal, and so the sort ends soon.
func (g *Aggregator) compare(a, b *Value) int {
	if g.ended() {
		return 0
	}
	return CompareAllDigits(*a, *b)
}
