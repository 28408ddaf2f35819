package lint

import (
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// addFor is add for a warning that advises code. A members' trigger gets the plain text instead, and its author the
// button of the repair.
func (w *warnings) addFor(s *trigger.Subscription, field, plain, format string, args ...any) {
	if s.ByMember {
		w.add(field, "%s", plain)
		return
	}
	w.add(field, format, args...)
}

// shown returns the display names of a trigger's board.
func (r *Tenant) shown(s *trigger.Subscription) display.Names {
	return display.On(r.Names, s.On.BoardID)
}

// label returns what a warning of a trigger calls a label, with quotation marks.
func (r *Tenant) label(s *trigger.Subscription, id string) string {
	return fmt.Sprintf("%q", r.shown(s).GroupedLabel(id))
}

// anyOf joins names for the label of a repair.
func anyOf(names []string) string { return strings.Join(names, " or ") }

// mention returns what a warning of one trigger calls another.
func (r *Tenant) mention(s, other *trigger.Subscription) string {
	if !s.ByMember {
		return other.Name()
	}
	return naming.New(resources{r}, r.Names, true).MentionOf(other)
}

// resources is the naming.Config of a tenant. A warning has each trigger that it names.
type resources struct{ *Tenant }

func (resources) Trigger(string) *trigger.Subscription { return nil }

func (r resources) Bot(id string) *trigger.Bot { return r.Bots[tracker.NameOf(id)] }

func (r resources) HasOneBoard() bool {
	count := 0
	for _, b := range r.Boards {
		if !b.IsRetired() {
			count++
		}
	}
	return count == 1
}
