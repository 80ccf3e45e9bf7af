package diag

import (
	"regexp"
	"strings"
)

var (
	// The first group is the password of a URL. It may lack its escapes. The second is one in a text that was cut off, or a port.
	urlPassword     = regexp.MustCompile(`(?i)\b(?:postgres\w*(?:\+\w+)?|s3)://[^:/\s'\[]*:(?:((?:[^'\n]|'')*|\S*)@|([^'\s]*))`)
	port            = regexp.MustCompile(`^\d{1,5}(?:[/?,]|$)`)
	optionPassword  = regexp.MustCompile(`(?i)password=((?:[^&'\n]|'')*)`)
	connectionWords = regexp.MustCompile(`(?i)postgres\S*://|\b(?:host|dbname)=`)
)

// MaskPasswords overwrites the passwords of connection strings with stars. All offsets stay as they are.
func MaskPasswords(text string) string {
	if !strings.Contains(text, "://") && !strings.Contains(text, "password=") {
		return text
	}
	masked := []byte(text)
	mask := func(start, end int) { copy(masked[start:], strings.Repeat("*", end-start)) }
	for _, at := range urlPassword.FindAllStringSubmatchIndex(text, -1) {
		if at[2] >= 0 {
			mask(at[2], at[3])
		} else if !port.MatchString(text[at[4]:at[5]]) {
			mask(at[4], at[5])
		}
	}
	if connectionWords.MatchString(text) {
		for _, at := range optionPassword.FindAllStringSubmatchIndex(text, -1) {
			mask(at[2], at[3])
		}
	}
	return string(masked)
}
