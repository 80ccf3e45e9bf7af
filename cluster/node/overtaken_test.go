package node

import "testing"

// The neighbours of an overtaken write may have no horizon, and nothing to resolve.
func TestAnOvertakenSharedEntryIsSentInParts(t *testing.T) {
	owner := &smallWrite{}
	s := &sharedWrite{parts: []*groupWrite{{}, {}}, owners: []*smallWrite{owner, owner}}
	s.finish(writeAnswer{Refusal: errOvertaken}, nil)
	for i, part := range s.parts {
		if part.tried || part.answer.isOvertaken() {
			t.Errorf("part %d has got the refusal of the whole entry", i)
		}
	}
}
