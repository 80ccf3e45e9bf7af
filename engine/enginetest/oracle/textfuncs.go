package oracle

import (
	"math/big"
	"regexp"
	"strings"
	"unicode"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// mends are the functions that mend texts, with how many arguments they take.
var mends = map[string][2]int{
	"trim": {1, 2}, "concat": {1, 1 << 20}, "replace": {3, 3}, "substring": {2, 3}, "regexp_replace": {3, 4}, "split": {2, 3},
	"textcat": {2, 1 << 20}, "regexp_extract": {2, 3},
	"parse_date": {2, 2}, "parse_number": {1, 2}, "set": {0, schema.MaxSetValues},
}

// mend compiles a function that mends a text. All but concat are null if an argument is.
func (c *compiler) mend(fn string, e *ast.Call, sc scope) (node, error) {
	var args []node
	for i, x := range e.Args {
		n, err := c.expr(x, sc)
		if err != nil {
			return n, err
		}
		want := kText
		if fn == "substring" && i > 0 || (fn == "split" || fn == "regexp_extract") && i == 2 {
			want = kInt
		}
		if fn != "concat" && fn != "textcat" && n.t.kind != kNull && n.t.kind != want || n.t.kind == kKey || n.t.kind == kindVersion || n.calendar() {
			return n, diag.New(diag.Type, n.at, "%s takes %s here, not %s", fn, typ{kind: want}, n.t)
		}
		args = append(args, shownInDays(n))
	}
	t, f, err := c.mender(fn, args)
	if err != nil {
		return node{}, err
	}
	return node{t: t, ev: func(en *env) val {
		got := make([]val, len(args))
		for i, n := range args {
			if got[i] = n.ev(en); !got[i].ok && fn != "concat" && fn != "set" {
				return null
			}
		}
		out := f(got)
		if len(out.s) > schema.MaxTextBytes || len(out.set) > schema.MaxSetValues {
			return en.fail(diag.New(diag.Invalid, e.At, "%s makes more than a value holds", fn))
		}
		return out
	}}, nil
}

func (c *compiler) mender(fn string, args []node) (typ, func([]val) val, error) {
	t := typ{kind: kText}
	switch fn {
	case "trim":
		return t, func(a []val) val {
			if len(a) == 1 {
				return text(strings.TrimFunc(a[0].s, func(c rune) bool { return unicode.Is(unicode.Zs, c) }))
			}
			return text(strings.Trim(a[0].s, a[1].s))
		}, nil
	case "concat", "textcat":
		return t, func(a []val) val {
			out := ""
			for i, v := range a {
				if v.ok {
					out += c.sqlTextOf(args[i].t, v)
				}
			}
			return text(out)
		}, nil
	case "set":
		return typ{kind: kSet}, func(a []val) val {
			var out []string
			for _, v := range a {
				if v.ok {
					out = append(out, v.s)
				}
			}
			return val{ok: true, set: cleanSet(out)}
		}, nil
	case "replace":
		return t, func(a []val) val {
			if a[1].s == "" {
				return a[0]
			}
			return text(strings.Join(strings.Split(a[0].s, a[1].s), a[2].s))
		}, nil
	case "substring":
		return t, substringOf, nil
	case "regexp_replace":
		return regexpReplaceOf(args)
	case "regexp_extract":
		return regexpExtractOf(args)
	case "split":
		if len(args) == 2 {
			return typ{kind: kSet}, splitAll, nil
		}
		return t, splitOne, nil
	case "parse_date":
		return c.parseDateOf(args)
	}
	return parseNumberOf(args)
}

// substringOf walks the characters by their number: 1 is the first, −1 the last, and a start of 0 has one before it.
func substringOf(a []val) val {
	all := []rune(a[0].s)
	from := a[1].r.Num().Int64()
	if from < 0 {
		from += int64(len(all)) + 1
	}
	out := ""
	for i, r := range all {
		at := int64(i) + 1
		if at >= from && (len(a) < 3 || at < from+a[2].r.Num().Int64()) {
			out += string(r)
		}
	}
	if len(a) > 2 && a[2].r.Sign() < 0 {
		return null
	}
	return text(out)
}

func pieces(a []val) []string {
	if a[1].s == "" {
		return nil
	}
	out := strings.Split(a[0].s, a[1].s)
	for i := range out {
		out[i] = strings.TrimSpace(out[i])
	}
	return out
}

func splitAll(a []val) val {
	if a[1].s == "" {
		return null
	}
	var out []string
	for _, p := range pieces(a) {
		if p != "" {
			out = append(out, p)
		}
	}
	return val{ok: true, set: cleanSet(out)}
}

func splitOne(a []val) val {
	parts, n := pieces(a), int(a[2].r.Num().Int64())
	if n < 0 {
		n += len(parts) + 1
	}
	if n < 1 || n > len(parts) {
		return null
	}
	return text(parts[n-1])
}

// regexpReplaceOf puts the replacement together match by match.
func regexpExtractOf(args []node) (typ, func([]val) val, error) {
	t := typ{kind: kText}
	if args[1].lit == nil {
		return t, nil, diag.New(diag.Type, args[1].at, "regexp_extract takes a text literal")
	}
	re, err := regexp.Compile(*args[1].lit)
	if err != nil {
		return t, nil, diag.New(diag.Invalid, args[1].at, "%v", err)
	}
	return t, func(a []val) val {
		group := 0
		if len(a) == 3 {
			group = int(a[2].r.Num().Int64())
		}
		if groups := re.FindStringSubmatch(a[0].s); group < len(groups) {
			return text(groups[group])
		}
		return text("")
	}, nil
}

func regexpReplaceOf(args []node) (typ, func([]val) val, error) {
	t := typ{kind: kText}
	if args[1].lit == nil || args[2].lit == nil {
		return t, nil, diag.New(diag.Type, args[1].at, "regexp_replace takes text literals")
	}
	re, err := regexp.Compile(*args[1].lit)
	if err != nil {
		return t, nil, diag.New(diag.Invalid, args[1].at, "%v", err)
	}
	return t, func(a []val) val {
		s, out, last := a[0].s, "", 0
		matches := 1
		if len(a) == 4 && a[3].s == "g" {
			matches = -1
		}
		for _, m := range re.FindAllStringSubmatchIndex(s, matches) {
			out += s[last:m[0]]
			for i := 0; i < len(a[2].s); i++ {
				ch := a[2].s[i]
				if ch != '\\' || i+1 == len(a[2].s) || a[2].s[i+1] != '\\' && (a[2].s[i+1] < '0' || a[2].s[i+1] > '9') {
					out += string(ch)
					continue
				}
				i++
				if g := int(a[2].s[i] - '0'); a[2].s[i] == '\\' {
					out += `\`
				} else if 2*g < len(m) && m[2*g] >= 0 {
					out += s[m[2*g]:m[2*g+1]]
				}
			}
			last = m[1]
		}
		return text(out + s[last:])
	}, nil
}

// parseDateOf knows patterns of YYYY, MM and DD with one character between them.
func (c *compiler) parseDateOf(args []node) (typ, func([]val) val, error) {
	t := typ{kind: kDate}
	if args[1].lit == nil || !strings.Contains(*args[1].lit, "YYYY") || strings.Contains(*args[1].lit, "H") {
		return t, nil, diag.New(diag.Type, args[1].at, "parse_date takes a pattern such as 'DD.MM.YYYY'")
	}
	p := *args[1].lit
	return t, func(a []val) val {
		part := func(name string) string {
			if at := strings.Index(p, name); len(a[0].s) == len(p) && at >= 0 {
				return a[0].s[at : at+len(name)]
			}
			return "x"
		}
		m, ok := parseMoment(c.db.zone, part("YYYY")+"-"+part("MM")+"-"+part("DD"))
		if !ok {
			return null
		}
		return instant(m.from)
	}, nil
}

// parseNumberOf takes the marks between thousands out and makes a point of the decimal mark.
func parseNumberOf(args []node) (typ, func([]val) val, error) {
	t, mark := typ{kind: kDecimal, scale: 6, exact: true}, "."
	if len(args) == 2 {
		if args[1].lit == nil || *args[1].lit != "." && *args[1].lit != "," {
			return t, nil, diag.New(diag.Type, args[1].at, "the decimal mark is '.' or ','")
		}
		mark = *args[1].lit
	}
	other := map[string]string{".": ",", ",": "."}[mark]
	form := regexp.MustCompile(`^-?(\d+|\d{1,3}(\` + other + `\d{3})+)(\` + mark + `\d+)?$`)
	return t, func(a []val) val {
		s := strings.TrimSpace(a[0].s)
		if !form.MatchString(s) {
			return null
		}
		r, ok := new(big.Rat).SetString(strings.ReplaceAll(strings.ReplaceAll(s, other, ""), mark, "."))
		return val{ok: ok, r: r}
	}, nil
}
