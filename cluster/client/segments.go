package client

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"
)

// Membership is a segment that a contact is in.
type Membership struct {
	Segment string    `json:"segment"` // waterfall.part of a part
	Kind    string    `json:"kind"`    // condition, live, static or waterfall
	Since   time.Time `json:"since"`   // zero if it is not known
}

type contactSegments struct {
	ID       string       `json:"id"`
	Segments []Membership `json:"segments"`
}

// SegmentsOf returns the segments that a contact is in. With refresh above 0, ranks and populations may be compared with boundaries
// that are so old; with 0 they are exact, which takes a pass over the base.
func (c *Client) SegmentsOf(ctx context.Context, base, id string, refresh time.Duration) ([]Membership, error) {
	var out contactSegments
	path := "/v1/bases/" + url.PathEscape(base) + "/contacts/" + pathSegment(id) + "/segments" + refreshQuery(refresh)
	err := c.decode(ctx, getRequest(path), &out)
	return out.Segments, err
}

// Memberships is SegmentsOf for up to 1,000 contacts. The map lacks the ids that no contact has.
func (c *Client) Memberships(ctx context.Context, base string, ids []string, refresh time.Duration) (map[string][]Membership, error) {
	body, err := json.Marshal(map[string][]string{"ids": append([]string{}, ids...)})
	if err != nil {
		return nil, err
	}
	var out struct {
		Contacts []contactSegments `json:"contacts"`
	}
	path := "/v1/bases/" + url.PathEscape(base) + "/memberships" + refreshQuery(refresh)
	if err := c.decode(ctx, repeatablePost(path, "application/json", body), &out); err != nil {
		return nil, err
	}
	all := make(map[string][]Membership, len(out.Contacts))
	for _, contact := range out.Contacts {
		all[contact.ID] = contact.Segments
	}
	return all, nil
}

// pathSegment escapes dots too, or the ids . and .. would be steps of the path.
func pathSegment(id string) string { return strings.ReplaceAll(url.PathEscape(id), ".", "%2E") }

func refreshQuery(refresh time.Duration) string {
	if refresh <= 0 {
		return ""
	}
	return fmt.Sprintf("?refresh=%dms", refresh.Milliseconds())
}
