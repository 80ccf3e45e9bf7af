package text

import (
	"regexp"
	"regexp/syntax"
	"strings"
	"sync"
	"sync/atomic"
)

// Regexp finds where a regular expression matches. It gives the results of package regexp, which it asks until a locator pays, and for
// the texts on which that would be slow. Several goroutines may use it.
type Regexp struct {
	direct   *regexp.Regexp
	searched atomic.Int32 // texts given to direct, up to textsBeforeLocator
	locator  func() *locator
}

// textsBeforeLocator is how many texts are searched directly, which costs about as much as building the locator of a usual pattern.
const textsBeforeLocator = 64

// NewRegexp compiles a pattern. With longest, the longest of the matches that begin first is found, and else the one that the pattern
// prefers.
func NewRegexp(pattern string, longest bool) (*Regexp, error) {
	direct, err := regexp.Compile(pattern)
	if err != nil {
		return nil, err
	}
	if longest {
		direct.Longest()
	}
	return &Regexp{direct: direct, locator: sync.OnceValue(func() *locator {
		tree, err := syntax.Parse(pattern, syntax.Perl)
		if err != nil {
			return nil
		}
		return newLocator(tree.Simplify(), longest)
	})}, nil
}

// locatorIfDue counts a text, and returns the locator if there have been enough; else nil.
func (r *Regexp) locatorIfDue() *locator {
	if r.searched.Load() < textsBeforeLocator {
		r.searched.Add(1)
		return nil
	}
	return r.locator()
}

// budgetFor returns how many bytes a locator may read in vain: it takes about as long for these as package regexp does for the text.
func budgetFor(text []byte) int { return 32 * (len(text) + 1) }

// Extract returns the first group of the first match, or that match if the pattern has no group; false if there is none.
func (r *Regexp) Extract(s []byte) ([]byte, bool) { return r.Group(s, min(r.direct.NumSubexp(), 1)) }

// Group returns one of the groups 0 to 9 of the first match; false if there is no match, or the group has no part in it.
func (r *Regexp) Group(s []byte, group int) ([]byte, bool) {
	if l := r.locatorIfDue(); l != nil {
		budget := budgetFor(s)
		switch from, to := l.find(s, 0, &budget); {
		case from >= 0 && group == 0:
			return s[from:to], true
		case from >= 0:
			var groups groupBounds
			l.groupsOf(&groups, s, from, to)
			return groupIn(s, groups[:], group)
		case budget >= 0:
			return nil, false
		}
	}
	return groupIn(s, r.direct.FindSubmatchIndex(s), group)
}

// groupIn returns a group of a match; false if it has no part in it.
func groupIn(s []byte, bounds []int, group int) ([]byte, bool) {
	if 2*group >= len(bounds) || bounds[2*group] < 0 {
		return nil, false
	}
	return s[bounds[2*group]:bounds[2*group+1]], true
}

// Replacer is regexp_replace with its pattern and replacement. Several goroutines may use it.
type Replacer struct {
	re  *Regexp
	all bool // or only the first match

	parts       []replacementPart
	template    string // the same, as package regexp writes it
	literal     int    // bytes that are the same for every match
	groups      int    // how often a group is named
	needsGroups bool   // one of these is not the whole match
}

// replacementPart is a text, and a group behind it.
type replacementPart struct {
	text  []byte
	group int // -1 for none
}

// Replacer returns what replaces all matches, or the first. In the replacement \1 to \9 are groups, \0 is the whole match and \\ a
// backslash.
func (r *Regexp) Replacer(with string, all bool) *Replacer {
	out := &Replacer{re: r, all: all}
	var literal []byte
	for i := 0; i < len(with); i++ {
		escapes := with[i] == '\\' && i+1 < len(with)
		if escapes && with[i+1] >= '0' && with[i+1] <= '9' {
			i++
			out.add(replacementPart{literal, int(with[i] - '0')})
			literal = nil
			continue
		}
		if escapes && with[i+1] == '\\' {
			i++
		}
		literal = append(literal, with[i])
	}
	out.add(replacementPart{literal, -1})
	return out
}

func (r *Replacer) add(p replacementPart) {
	r.parts = append(r.parts, p)
	r.template += strings.ReplaceAll(string(p.text), "$", "$$")
	r.literal += len(p.text)
	if p.group >= 0 {
		r.template += "${" + string(rune('0'+p.group)) + "}"
		r.groups++
		r.needsGroups = r.needsGroups || p.group > 0
	}
}

// Append appends s with its matches replaced. It returns false, and appends nothing, if the result would have more than limit bytes
// were each group that is named as long as its match.
func (r *Replacer) Append(dst, s []byte, limit int) ([]byte, bool) {
	// Between n bytes there are n + 1 places to match, and what the matches hold is no longer than the text.
	if r.size(len(s), len(s)+1, 0)+r.groups*len(s) > limit && !r.fits(String(s), limit) {
		return dst, false
	}
	if l := r.re.locatorIfDue(); l != nil {
		if out, ok := r.appendLocated(dst, s, l); ok {
			return out, true
		}
	}
	re := r.re.direct
	if r.all {
		return append(dst, re.ReplaceAllString(String(s), r.template)...), true
	}
	match := re.FindSubmatchIndex(s)
	if match == nil {
		return append(dst, s...), true
	}
	return append(r.appendReplacement(append(dst, s[:match[0]]...), s, match), s[match[1]:]...), true
}

// size returns the bound of Append for a text of some length, in which so many matches have so many bytes.
func (r *Replacer) size(length, matches, matched int) int {
	return length - matched + matches*r.literal + r.groups*matched
}

// fits says whether the bound of Append for a text is within a limit. It finds the matches without making the result.
func (r *Replacer) fits(s string, limit int) bool {
	if !r.all {
		match := r.re.direct.FindStringIndex(s)
		return match == nil || r.size(len(s), 1, match[1]-match[0]) <= limit
	}
	matches, matched := 0, 0
	r.re.direct.ReplaceAllStringFunc(s, func(match string) string {
		matches, matched = matches+1, matched+len(match)
		return ""
	})
	return r.size(len(s), matches, matched) <= limit
}

// appendLocated is Append by a locator; false if that gives up.
func (r *Replacer) appendLocated(dst, s []byte, l *locator) ([]byte, bool) {
	var groups groupBounds
	budget, copied, lastEnd := budgetFor(s), 0, -1
	for next := 0; ; {
		from, to := l.find(s, next, &budget)
		if from < 0 {
			return append(dst, s[copied:]...), budget >= 0
		}
		if to > lastEnd { // an empty match directly behind another one does not count
			groups[0], groups[1] = from, to
			if r.needsGroups {
				l.groupsOf(&groups, s, from, to)
			}
			dst = r.appendReplacement(append(dst, s[copied:from]...), s, groups[:])
			copied, lastEnd = to, to
		}
		if !r.all {
			return append(dst, s[copied:]...), true
		}
		next = max(to, from+sizeAt(s, from))
	}
}

func (r *Replacer) appendReplacement(dst, s []byte, bounds []int) []byte {
	for _, p := range r.parts {
		dst = append(dst, p.text...)
		if p.group >= 0 {
			group, _ := groupIn(s, bounds, p.group)
			dst = append(dst, group...)
		}
	}
	return dst
}
