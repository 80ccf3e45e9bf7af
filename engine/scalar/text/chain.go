package text

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Chain is functions that are applied to one text in turn, such as lower(trim(x)). Their other arguments are constants, and
// none of them can fail. The empty chain gives the text itself.
type Chain []step

type step struct {
	fn    plan.Fn
	texts [][]byte // the constant arguments, by kind
	ints  []int64
}

// ChainOf takes the functions off an expression that a chain can apply, and returns what they are applied to.
func ChainOf(x plan.Expr) (c Chain, source plan.Expr) {
	for {
		call, ok := x.(*plan.Call)
		if !ok {
			break
		}
		s, ok := stepOf(call)
		if !ok {
			break
		}
		c, x = append(c, s), call.Args[0]
	}
	slices.Reverse(c)
	return c, x
}

func stepOf(call *plan.Call) (s step, ok bool) {
	s.fn = call.Fn
	if len(call.Args) == 0 {
		return s, false
	}
	for _, arg := range call.Args[1:] {
		switch k, ok := arg.(*plan.Const); {
		case ok && k.Value.Kind == schema.KindText:
			s.texts = append(s.texts, Bytes(k.Value.S))
		case ok && k.Value.Kind == schema.KindInt:
			s.ints = append(s.ints, k.Value.I)
		default:
			return s, false
		}
	}
	switch s.fn {
	case plan.FnLower, plan.FnUpper, plan.FnDomain, plan.FnTrim:
		return s, len(s.ints) == 0
	case plan.FnSubstring:
		s.ints = append(s.ints, ToEnd)
		return s, len(s.texts) == 0 && len(s.ints) > 1
	case plan.FnSplit:
		return s, len(s.texts) == 1 && len(s.ints) == 1
	case plan.FnReplace: // one that lengthens a text can make it too long
		return s, len(s.texts) == 2 && len(s.texts[1]) <= len(s.texts[0])
	}
	return s, false
}

// Buffers is scratch for the results of a chain. It is of one goroutine.
type Buffers struct {
	spare, last []byte
	results     []byte // of several texts
}

// apply returns the result, which is valid until the buffers are used again, or false if it is null.
func (c Chain) apply(b *Buffers, text []byte) (_ []byte, ok bool) {
	ok = true
	for i := 0; i < len(c) && ok; i++ {
		switch s := &c[i]; s.fn {
		case plan.FnTrim:
			if len(s.texts) == 0 {
				text = Trim(text)
			} else {
				text = TrimAny(text, s.texts[0])
			}
		case plan.FnSubstring:
			text, ok = Substring(text, s.ints[0], s.ints[1])
		case plan.FnSplit:
			text, ok = Part(text, s.texts[0], s.ints[0])
		default:
			text, ok = s.appendTo(b.spare[:0], text)
			b.spare, b.last = b.last, text
		}
	}
	return text, ok
}

// appendTo applies a function whose result is no part of its argument.
func (s *step) appendTo(dst, text []byte) ([]byte, bool) {
	switch s.fn {
	case plan.FnLower:
		return AppendLower(dst, text), true
	case plan.FnUpper:
		return AppendUpper(dst, text), true
	case plan.FnDomain:
		return AppendDomain(dst, text)
	}
	return AppendReplace(dst, text, s.texts[0], s.texts[1], schema.MaxTextBytes)
}

func (c Chain) has(fns ...plan.Fn) bool {
	return slices.ContainsFunc(c, func(s step) bool { return slices.Contains(fns, s.fn) })
}

// MayBeNull says whether the chain gives null for some texts.
func (c Chain) MayBeNull() bool { return c.has(plan.FnDomain, plan.FnSplit, plan.FnSubstring) }

// onlyCase says whether the chain does nothing but change the case.
func (c Chain) onlyCase() bool {
	return !slices.ContainsFunc(c, func(s step) bool { return s.fn != plan.FnLower && s.fn != plan.FnUpper })
}

// ignoresHead says whether the result for a text with one @ depends only on what begins there.
func (c Chain) ignoresHead() bool {
	for _, s := range c {
		switch {
		case s.fn == plan.FnDomain:
			return true
		case s.fn == plan.FnSplit:
			return string(s.texts[0]) == "@" && (s.ints[0] == 2 || s.ints[0] == -1)
		case s.fn == plan.FnLower, s.fn == plan.FnUpper, s.fn == plan.FnTrim && (len(s.texts) == 0 || !slices.Contains(s.texts[0], '@')):
		default:
			return false
		}
	}
	return false
}
