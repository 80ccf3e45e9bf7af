package calendar

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"
)

//go:embed zone_names.tsv
var otherZoneNames string

// maxSpellingBytes is more than any spelling of a zone has.
const maxSpellingBytes = 100

// FindSpelled is Find for a text that a person or another program has written. Beside what Find takes, it reads
//
//   - an IANA name in any capitals and with any marks between its words: america/new york, america_slash_new_york;
//   - the city of an IANA name alone, and the names of zone_names.tsv: Warsaw, Eastern Standard Time;
//   - an offset as times have it: -0500, GMT+1, PST. It does not follow summer time;
//   - one of the names behind an offset in brackets, as lists to choose from have it: (GMT+01:00) Warsaw.
func FindSpelled(text string) *Zone {
	if len(text) > maxSpellingBytes {
		return nil
	}
	text = strings.TrimSpace(text)
	if zone := Find(text); zone != nil {
		return zone
	}
	if zone := zoneOfOffset(text); zone != nil {
		return zone
	}
	if strings.HasPrefix(text, "(") {
		_, places, _ := strings.Cut(text, ")")
		text, _, _ = strings.Cut(places, ",") // the places of one line have one zone
	}
	return Find(zonesBySpelling()[foldSpelling(text)])
}

// zoneOfOffset returns the zone of a text that is an offset or an abbreviation and nothing else, or nil.
func zoneOfOffset(text string) *Zone {
	if !strings.EqualFold(text, "West") { // a word, and in capitals an abbreviation
		text = strings.ToUpper(text)
	}
	var w written
	p := scanner{s: text}
	w.zoneBehind(&p)
	if p.failed || p.s != "" || !w.zoned {
		return nil
	}
	sign, ms := '+', w.offset
	if ms < 0 {
		sign, ms = '-', -ms
	}
	return Find(fmt.Sprintf("%c%02d:%02d", sign, ms/Hour, ms%Hour/Minute))
}

var spelledMarks = strings.NewReplacer("_slash_", "/", "_hyphen_", "-", "_minus_", "-", "_plus_", "+")

// foldSpelling leaves the letters, digits and signs of a name, the letters as small ones. A hyphen before a letter is no sign.
func foldSpelling(name string) string {
	name = spelledMarks.Replace(strings.ToLower(name))
	var folded []byte
	for i := range len(name) {
		c := name[i]
		isSign := c == '+' || c == '-' && leadingLetters(name[i+1:]) == 0
		if isLetter(c) || c >= utf8.RuneSelf || c >= '0' && c <= '9' || isSign {
			folded = append(folded, c)
		}
	}
	return string(folded)
}

// zonesBySpelling has the IANA name for each folded spelling.
var zonesBySpelling = sync.OnceValue(func() map[string]string {
	spellings := map[string]string{}
	names := slices.Sorted(maps.Keys(archive()))
	for _, name := range names {
		// The cities of Etc are offsets with the other sign, and a region such as US/Central or Australia/West needs its country.
		area, _, _ := strings.Cut(name, "/")
		city := name[strings.LastIndexByte(name, '/')+1:]
		if area != "Etc" && !slices.Contains(regionsOfCountries, city) {
			spellings[foldSpelling(city)] = name
		}
	}
	for _, name := range names {
		spellings[foldSpelling(name)] = name
	}
	for line := range strings.Lines(otherZoneNames) {
		if spelling, name, ok := strings.Cut(strings.TrimSpace(line), "\t"); ok {
			spellings[foldSpelling(spelling)] = name
		}
	}
	return spellings
})

// regionsOfCountries are the last parts of IANA names that name no place by themselves.
var regionsOfCountries = []string{
	"Atlantic", "Center", "Central", "Continental", "East", "Eastern", "General", "Mountain", "North", "Pacific", "South", "Victoria", "West",
}
