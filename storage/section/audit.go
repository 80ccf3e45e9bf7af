package section

import (
	"fmt"

	"github.com/zeebo/xxh3"
)

// PartAudit checks what the parts of successive images promise, by encoding all of them. The zero value is ready.
type PartAudit struct {
	last map[string]auditedPart
}

type auditedPart struct {
	version Version
	content uint64
}

// Check returns the parts with new versions. It fails if a name occurs twice, or if a part has new bytes under its old version.
func (a *PartAudit) Check(parts []Part) (changed []Part, _ error) {
	now := make(map[string]auditedPart, len(parts))
	for _, p := range parts {
		content := xxh3.New()
		if err := p.Write(content); err != nil {
			return nil, err
		}
		if _, twice := now[p.Name]; twice {
			return nil, fmt.Errorf("two parts have the name %s", p.Name)
		}
		now[p.Name] = auditedPart{p.Version, content.Sum64()}
		if old := a.last[p.Name]; old.version != p.Version {
			changed = append(changed, p)
		} else if old != now[p.Name] {
			return nil, fmt.Errorf("the part %s has changed, but not its version", p.Name)
		}
	}
	a.last = now
	return changed, nil
}
