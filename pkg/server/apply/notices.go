package apply

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/redact"
)

// Leftover is an enabled trigger that a file without a policy has applied, and that this file lacks.
type Leftover struct {
	Tenant string `json:"tenant"`
	Name   string `json:"name"`
}

func (c *Change) notef(format string, args ...any) {
	c.Notes = append(c.Notes, fmt.Sprintf(format, args...))
}

// Notices returns the notes and leftovers as lines, which String omits. Triggers with the same note share a line.
func (r Result) Notices() (lines []string) {
	severalTenants := slices.ContainsFunc(r.Changes, func(c Change) bool { return c.Tenant != r.Changes[0].Tenant })
	var notes []string
	names := make(map[string][]string)
	add := func(tenant, name, text string) {
		if severalTenants {
			name = tenant + "/" + name
		}
		if names[text] == nil {
			notes = append(notes, text)
		}
		names[text] = append(names[text], name)
	}
	for _, c := range r.Changes {
		for _, text := range c.Notes {
			add(c.Tenant, c.Name, text)
		}
	}
	for _, l := range r.Leftovers {
		add(l.Tenant, l.Name, "still enabled, but not in this file")
	}
	const namesPerLine = 8
	for _, text := range notes {
		for some := range slices.Chunk(names[text], namesPerLine) {
			lines = append(lines, "note: "+strings.Join(some, ", ")+": "+redact.OneLine(text))
		}
	}
	for _, tenant := range slices.Sorted(maps.Keys(r.Differences)) {
		sentence := r.Differences[tenant]
		if severalTenants {
			sentence = tenant + ": " + sentence
		}
		lines = append(lines, sentence)
	}
	if len(r.Leftovers) > 0 {
		lines = append(lines, "If no other file has such a trigger, run `triggerd triggers delete NAME`. With `policy: NAME` in the file, apply disables the triggers that you remove from then on.")
	}
	return lines
}
