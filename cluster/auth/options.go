package auth

import (
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

const dayMS = 24 * 60 * 60 * 1000

var (
	noUnit       = map[string]int64{"": 1}
	milliseconds = map[string]int64{"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": dayMS, "w": 7 * dayMS, "y": 365 * dayMS}
	byteUnits    = map[string]int64{"MB": 1 << 20, "MiB": 1 << 20, "GB": 1 << 30, "GiB": 1 << 30}
)

// optionForms has those of ast.PrincipalOptions that are amounts.
var optionForms = map[string]struct {
	units map[string]int64
	most  int64
	takes string
}{
	"expires": {milliseconds, 100 * 365 * dayMS, "a duration up to 100y, such as 12h or 90d"},
	"minimum": {noUnit, 1e9, "a number of contacts, such as 10"},
	"rate":    {noUnit, 1e6, "a number of requests a second up to 1000000"},
	"memory":  {byteUnits, 1 << 40, "a size up to 1024GB, such as 256MB"},
	"time":    {milliseconds, 365 * dayMS, "a duration up to 1y, such as 30s"},
}

// With returns the limits as the options of a statement leave them.
func (l Limits) With(options []ast.Option, now time.Time) (Limits, error) {
	seen := map[string]bool{}
	for _, o := range options {
		if seen[o.Key.Name] {
			return l, diag.New(diag.Invalid, o.At, "the option %s is given twice", o.Key.Name).WithHint("leave one out")
		}
		seen[o.Key.Name] = true
		if err := l.set(o, now); err != nil {
			return l, err
		}
	}
	return l, nil
}

func (l *Limits) set(o ast.Option, now time.Time) (err error) {
	switch o.Key.Name {
	case "dialect":
		l.Dialect, err = dialectOf(o)
	case "commit_each_write":
		l.CommitEachWrite, err = switchOf(o)
	case "ignore_locks":
		l.IgnoreLocks, err = switchOf(o)
	case "expires":
		l.Expires, err = amount(o)
		if l.Expires != 0 {
			l.Expires += now.UnixMilli()
		}
	case "minimum":
		l.Minimum, err = amount(o)
	case "rate":
		l.Rate, err = amount(o)
	case "memory":
		l.Memory, err = amount(o)
	case "time":
		var ms int64
		ms, err = amount(o)
		l.Time = time.Duration(ms) * time.Millisecond
	}
	return err
}

// switchOf returns the value of an option that is on or off. It takes the words of the connection's setting too.
func switchOf(o ast.Option) (bool, error) {
	switch strings.ToLower(o.Value) {
	case "true", "on":
		return true, nil
	case "false", "off", "none":
		return false, nil
	}
	return false, diag.New(diag.Invalid, o.At, "%s takes true or false", o.Key.Name)
}

// amount returns an option's value in its smallest unit, 0 for none.
func amount(o ast.Option) (int64, error) {
	if strings.EqualFold(o.Value, "none") || strings.EqualFold(o.Value, "never") {
		return 0, nil
	}
	form, suffix := optionForms[o.Key.Name], strings.TrimLeft(o.Value, "0123456789")
	n, err := strconv.ParseInt(strings.TrimSuffix(o.Value, suffix), 10, 64)
	if unit := form.units[suffix]; err == nil && unit > 0 && n > 0 && n <= form.most/unit {
		return n * unit, nil
	}
	return 0, diag.New(diag.Invalid, o.At, "%s takes %s", o.Key.Name, form.takes).WithHint("%s = none sets no limit", o.Key.Name)
}

// dialectOf returns the name of the dialect that an option chooses, empty for none.
func dialectOf(o ast.Option) (string, error) {
	if strings.EqualFold(o.Value, "none") {
		return "", nil
	}
	dialect, ok := ast.DialectNamed(o.Value)
	if !ok {
		return "", diag.New(diag.Invalid, o.At, "dialect takes postgresql or muster").WithHint("dialect = none leaves the choice to the server")
	}
	return dialect.String(), nil
}
