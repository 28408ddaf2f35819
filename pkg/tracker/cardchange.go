package tracker

import (
	"cmp"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/duedate"
)

const (
	// keyMaxBytes leaves room for KeyPrefix within CardTextMaxBytes.
	keyMaxBytes = 250
	// versionMax is the highest integer that JavaScript reads exactly.
	versionMax = 1<<53 - 1
)

// CardChange is an application's change of one of its own cards (docs/reference/card-changes.md).
type CardChange struct {
	Key     string `json:"key" doc:"the application's id of the card, unique in the tenant; at most 250 bytes"`
	Version int64  `json:"version" doc:"counts the card's changes: 1, 2, 3"`
	Actor   string `json:"actor,omitempty" doc:"the person who made the change, or bot:NAME for a change that fires no ordinary rule. Without it, the change counts as a nameless person's"`

	Create *CardContent `json:"create,omitempty" doc:"creates the card, with version 1"`
	Import *CardContent `json:"import,omitempty" doc:"sets the whole card at any higher version, and starts only timers"`
	Delete bool         `json:"delete,omitempty" doc:"deletes the card at any higher version"`

	Board        string   `json:"board,omitempty" doc:"the board to move the card to"`
	Move         string   `json:"move,omitempty" doc:"the column to move the card to, by id or name"`
	AddLabels    []string `json:"add_labels,omitempty" doc:"labels to add"`
	RemoveLabels []string `json:"remove_labels,omitempty" doc:"labels to remove"`
	Assign       []string `json:"assign,omitempty" doc:"people to assign"`
	Unassign     []string `json:"unassign,omitempty" doc:"people to unassign"`
	Title        *string  `json:"title,omitempty" doc:"a long title is cut, and an empty one becomes the key"`
	Body         *string  `json:"body,omitempty" doc:"a long body is cut"`
	Due          *string  `json:"due,omitempty" doc:"the due date, such as 2027-03-31; none, an empty string or remove_due removes it, but null keeps it"`
	Comment      string   `json:"comment,omitempty" doc:"a comment to add; a long one is cut"`

	DisplayName *string `json:"display_name,omitempty" doc:"what people call the card, such as NW-103"`
	URL         *string `json:"url,omitempty" doc:"the card's own address, which overrides the board's card_url; an empty string removes it"`
	RemoveDue   bool    `json:"remove_due,omitempty" doc:"removes the due date"`
	Locked      *bool   `json:"locked,omitempty" doc:"locks or unlocks the conversation"`

	Bulk  string     `json:"bulk,omitempty" doc:"changes with the same id count as one for the storm guard, and are bulk work"`
	State *CardState `json:"state,omitempty" doc:"the application's card after the change. If the copy equals it, the feed doesn't launch for the change"`

	At      time.Time `json:"at,omitempty,omitzero" doc:"when the application made the change. The storm guard counts the change in that minute. A repeat may have another time"`
	Cause   string    `json:"cause,omitempty" doc:"the key of the launch that the change carries out. It overrides actor, and triggers react as to that launch's then. An unknown key is ignored"`
	Refusal bool      `json:"refusal,omitempty" doc:"the change takes back a result that the application didn't store. It overrides actor and cause"`
}

// CardState has the values of an application's card that the feed returns.
type CardState struct {
	Column    string   `json:"column" doc:"the column's id"`
	Labels    []string `json:"labels,omitempty" doc:"the labels, in any order"`
	Assignees []string `json:"assignees,omitempty" doc:"the assigned people, in any order"`
	Due       string   `json:"due,omitempty" doc:"the due date, such as 2027-03-31"`
	Locked    bool     `json:"locked,omitempty" doc:"the conversation is locked"`
}

// CardContent is the card that a CardChange creates or imports.
type CardContent struct {
	Board     string    `json:"board" doc:"the board's name"`
	Column    string    `json:"column" doc:"the column's id or name"`
	Title     string    `json:"title,omitempty" doc:"a long title is cut, and an empty one becomes the key"`
	Body      string    `json:"body,omitempty" doc:"a long body is cut"`
	Labels    []string  `json:"labels,omitempty" doc:"the labels"`
	Assignees []string  `json:"assignees,omitempty" doc:"the assigned people"`
	Due       string    `json:"due,omitempty" doc:"the due date, such as 2027-03-31"`
	BlockedBy []string  `json:"blocked_by,omitempty" doc:"the cards that have to be finished first, such as key:T-16"`
	Links     []string  `json:"links,omitempty" doc:"short strings that name something elsewhere, such as a pull request's URL"`
	ActiveAt  time.Time `json:"active_at,omitempty,omitzero" doc:"only for import: the time of the latest activity, from which idle counts"`

	DisplayName string    `json:"display_name,omitempty" doc:"what people call the card, such as NW-103"`
	URL         string    `json:"url,omitempty" doc:"the card's own address, which overrides the board's card_url"`
	Locked      *bool     `json:"locked,omitempty" doc:"whether the conversation is locked. Without it, an existing card keeps its lock"`
	Author      string    `json:"author,omitempty" doc:"only for import: the person who created the card"`
	CreatedAt   time.Time `json:"created_at,omitempty,omitzero" doc:"only for import: when the card was created"`
}

// Supersedes reports whether the change applies at any higher version, and makes all earlier ones obsolete.
func (c *CardChange) Supersedes() bool { return c.Import != nil || c.Delete }

// Validate returns a *FieldError if the change could apply to no card.
func (c *CardChange) Validate() error {
	if err := checkID("key", c.Key, keyMaxBytes); err != nil {
		return err
	}
	if c.Version < 1 || c.Version > versionMax {
		return Fieldf("version", "must be an integer from 1 to %d", int64(versionMax))
	}
	if c.Actor != "" {
		if err := checkID("actor", c.Actor, AssigneeMaxBytes); err != nil {
			return err
		}
	}
	if c.Bulk != "" {
		if err := checkID("bulk", c.Bulk, keyMaxBytes); err != nil {
			return err
		}
	}
	if c.Board != "" && !ValidID(c.Board) {
		return checkPlaceID("board", c.Board)
	}
	if c.Refusal && c.Create != nil {
		return Fieldf("refusal", "can't be combined with create")
	}
	if field := c.Create.historyField(); field != "" {
		return Fieldf("create."+field, "is allowed only in import")
	}
	if c.RemoveDue && c.Due != nil && *c.Due != "" {
		return Fieldf("remove_due", "can't be combined with due")
	}
	if c.URL != nil {
		if err := checkCardURL("url", *c.URL); err != nil {
			return err
		}
	}
	labels := newNameSet(Fold)
	people := newNameSet(foldPerson)
	return cmp.Or(
		c.checkCombination(), c.Create.validate("create", labels, people), c.Import.validate("import", labels, people),
		labels.add("add_labels", c.AddLabels), labels.checkRemoved("remove_labels", c.RemoveLabels),
		people.add("assign", c.Assign), people.checkRemoved("unassign", c.Unassign), checkDue("due", c.Due), c.State.validate(),
	)
}

// checkCombination rejects any other edit beside import or delete.
func (c *CardChange) checkCombination() error {
	if !c.Supersedes() {
		return nil
	}
	first := ""
	for _, field := range []struct {
		name string
		set  bool
	}{
		{"delete", c.Delete},
		{"import", c.Import != nil},
		{"create", c.Create != nil},
		{"board", c.Board != ""},
		{"move", c.Move != ""},
		{"add_labels", len(c.AddLabels) > 0},
		{"remove_labels", len(c.RemoveLabels) > 0},
		{"assign", len(c.Assign) > 0},
		{"unassign", len(c.Unassign) > 0},
		{"title", c.Title != nil},
		{"body", c.Body != nil},
		{"due", c.Due != nil},
		{"comment", c.Comment != ""},
		{"display_name", c.DisplayName != nil},
		{"url", c.URL != nil},
		{"remove_due", c.RemoveDue},
		{"locked", c.Locked != nil},
		{"refusal", c.Refusal},
	} {
		switch {
		case field.set && first != "":
			return Fieldf(field.name, "can't be combined with %s", first)
		case field.set:
			first = field.name
		}
	}
	return nil
}

// validate checks the content of a field. c may be nil.
func (c *CardContent) validate(field string, labels, people nameSet) error {
	switch {
	case c == nil:
		return nil
	case !ValidID(c.Board):
		return checkPlaceID(field+".board", c.Board)
	case strings.TrimSpace(c.Column) == "":
		return Fieldf(field+".column", "must not be empty")
	case len(c.BlockedBy) > BlockersMax:
		return Fieldf(field+".blocked_by", "must have at most %d cards", BlockersMax)
	case len(c.Links) > linksMax:
		return Fieldf(field+".links", "must have at most %d links", linksMax)
	}
	if c.Author != "" {
		if err := checkID(field+".author", c.Author, AssigneeMaxBytes); err != nil {
			return err
		}
	}
	return cmp.Or(
		labels.add(field+".labels", c.Labels), people.add(field+".assignees", c.Assignees), checkDue(field+".due", &c.Due),
		checkCardURL(field+".url", c.URL),
	)
}

// historyField returns the first field that is set and that only an import may have, or "". c may be nil.
func (c *CardContent) historyField() string {
	switch {
	case c == nil:
	case !c.ActiveAt.IsZero():
		return "active_at"
	case c.Author != "":
		return "author"
	case !c.CreatedAt.IsZero():
		return "created_at"
	}
	return ""
}

// validate checks a state, which may be nil. A state is only compared, so it may have two spellings of one name.
func (s *CardState) validate() error {
	if s == nil {
		return nil
	}
	if strings.TrimSpace(s.Column) == "" {
		return Fieldf("state.column", "must not be empty")
	}
	return cmp.Or(
		newNameSet(exactly).add("state.labels", s.Labels), newNameSet(exactly).add("state.assignees", s.Assignees), checkDue("state.due", &s.Due),
	)
}

func checkDue(field string, due *string) error {
	if due == nil {
		return nil
	}
	if _, err := duedate.Parse(*due); err != nil {
		return Fieldf(field, "%s", err)
	}
	return nil
}

// checkID checks a text that the application compares, and that is therefore never cut or rewritten.
func checkID(field, id string, maxBytes int) error {
	switch {
	case strings.TrimSpace(id) == "":
		return Fieldf(field, "must not be empty")
	case len(id) > maxBytes:
		return Fieldf(field, "must have at most %d bytes", maxBytes)
	case !utf8.ValidString(id) || strings.ContainsFunc(id, unicode.IsControl):
		return Fieldf(field, "must be UTF-8 without control characters")
	}
	return nil
}

// nameSet has the labels or the people of one change, to find two that a card could not tell apart.
type nameSet struct {
	fold func(string) string
	seen map[string]listedName // by folded name
}

type listedName struct{ field, name string }

func newNameSet(fold func(string) string) nameSet {
	return nameSet{fold: fold, seen: make(map[string]listedName)}
}

func (s nameSet) add(field string, names []string) error {
	if len(names) > LabelsMax {
		return Fieldf(field, "must have at most %d entries", LabelsMax)
	}
	for i, name := range names {
		at := fmt.Sprintf("%s[%d]", field, i)
		if err := checkID(at, name, LabelMaxBytes); err != nil {
			return err
		}
		listed := listedName{field, name}
		if other, found := s.seen[s.fold(name)]; found && other != listed {
			return Fieldf(at, "counts as the same name as another in %s; case is ignored", other.field)
		}
		s.seen[s.fold(name)] = listed
	}
	return nil
}

// checkRemoved checks the names that a change removes. The change may add another spelling of one, but not the same.
func (s nameSet) checkRemoved(field string, names []string) error {
	if err := newNameSet(s.fold).add(field, names); err != nil {
		return err
	}
	for i, name := range names {
		if added := s.seen[s.fold(name)]; added.name == name {
			return Fieldf(fmt.Sprintf("%s[%d]", field, i), "is also in %s", added.field)
		}
	}
	return nil
}
