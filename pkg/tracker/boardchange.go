package tracker

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// displayNameMaxBytes limits a board's title, and the names of people, labels and groups.
	displayNameMaxBytes = 255
	cardURLMaxBytes     = 2048
)

// BoardChange is a snapshot of one of an application's boards (docs/reference/board-changes.md).
type BoardChange struct {
	Board   string `json:"board" doc:"the application's id of the board: up to 64 letters, digits, underscores and hyphens"`
	Version int64  `json:"version" doc:"the highest version wins; gaps are fine"`
	Delete  bool   `json:"delete,omitempty" doc:"retires the board, until a higher version brings it back"`

	Title   string        `json:"title,omitempty" doc:"what people call the board"`
	Columns []Column      `json:"columns,omitempty" maxItems:"100" doc:"left to right. A column that is left out is retired"`
	People  []BoardPerson `json:"people,omitzero" required:"false" maxItems:"5000" doc:"the people whom rules may use. An empty list allows nobody. Without the list, rules may use anybody"`
	Labels  []BoardLabel  `json:"labels,omitzero" required:"false" maxItems:"1000" doc:"the labels that rules may use. An empty list allows none. Without the list, rules may use any label"`
	CardURL string        `json:"card_url,omitempty" doc:"the http or https address of a card in the application, with {key} or ${card.key}"`

	OneAssignee bool   `json:"one_assignee,omitempty" doc:"a card has at most one assignee, so assigning a person replaces the former one"`
	TimeZone    string `json:"time_zone,omitempty" doc:"the IANA zone of the board's dates, such as Asia/Tokyo. A new trigger without a zone takes it. An unknown zone is ignored, with a warning"`
}

// BoardPerson is a person of a declared board.
type BoardPerson struct {
	ID   string `json:"id" doc:"the person's id in card changes, triggers and the feed"`
	Name string `json:"name,omitempty" doc:"the display name"`
}

// BoardLabel is a label of a declared board.
type BoardLabel struct {
	ID    string `json:"id" doc:"the label's id in card changes, triggers and the feed"`
	Name  string `json:"name,omitempty" doc:"the display name"`
	Group string `json:"group,omitempty" doc:"adding the label removes the other labels of this group, such as Priority"`

	Terminal bool `json:"terminal,omitempty" doc:"cards with this label are finished"`
}

// Validate returns a *FieldError if the change could apply to no board. No display name is invalid.
func (c *BoardChange) Validate() error {
	switch {
	case !ValidID(c.Board):
		return checkPlaceID("board", c.Board)
	case c.Version < 1 || c.Version > versionMax:
		return Fieldf("version", "must be an integer from 1 to %d", int64(versionMax))
	case c.Delete:
		return c.checkDeletion()
	}
	return cmp.Or(
		checkEntries("columns", c.Columns, ColumnsMax, func(c Column) string { return c.ID }, checkPlaceID, exactly),
		checkEntries("people", c.People, BoardPeopleMax, func(p BoardPerson) string { return p.ID }, checkNameID, foldPerson),
		checkEntries("labels", c.Labels, BoardLabelsMax, func(l BoardLabel) string { return l.ID }, checkNameID, Fold),
		checkCardURL("card_url", c.CardURL),
	)
}

// checkDeletion rejects content beside delete, which would be lost.
func (c *BoardChange) checkDeletion() error {
	var field string
	switch {
	case c.Title != "":
		field = "title"
	case len(c.Columns) > 0:
		field = "columns"
	case len(c.People) > 0:
		field = "people"
	case len(c.Labels) > 0:
		field = "labels"
	case c.CardURL != "":
		field = "card_url"
	case c.OneAssignee:
		field = "one_assignee"
	case c.TimeZone != "":
		field = "time_zone"
	default:
		return nil
	}
	return Fieldf(field, "can't be combined with delete")
}

// checkEntries checks the length of a list and its ids, of which no two may be equal under fold.
func checkEntries[T any](field string, entries []T, most int, idOf func(T) string, check func(field, id string) error, fold func(string) string) error {
	if len(entries) > most {
		return Fieldf(field, "must have at most %d entries", most)
	}
	seen := make(map[string]int, len(entries))
	for i, entry := range entries {
		at := fmt.Sprintf("%s[%d].id", field, i)
		if err := check(at, idOf(entry)); err != nil {
			return err
		}
		folded := fold(idOf(entry))
		switch first, found := seen[folded]; {
		case found && idOf(entries[first]) == idOf(entry):
			return Fieldf(at, "is also the id of %s[%d]", field, first)
		case found:
			return Fieldf(at, "is also the id of %s[%d]; case is ignored", field, first)
		}
		seen[folded] = i
	}
	return nil
}

// exactly is the fold of texts that are compared as they are.
func exactly(text string) string { return text }

func checkNameID(field, id string) error { return checkID(field, id, LabelMaxBytes) }

func checkCardURL(field, template string) error {
	if template == "" {
		return nil
	}
	if len(template) > cardURLMaxBytes {
		return Fieldf(field, "must have at most %d bytes", cardURLMaxBytes)
	}
	if strings.Contains(strings.ReplaceAll(template, cardKeyVariable, "key"), "${") {
		return Fieldf(field, "can have no other variable than %s or %s", cardKeyPlaceholder, cardKeyVariable)
	}
	parsed, err := url.Parse(withKey(template, "key"))
	isWeb := err == nil && (parsed.Scheme == "http" || parsed.Scheme == "https") && parsed.Hostname() != ""
	isUnfit := func(r rune) bool { return unicode.IsSpace(r) || !IsText(r) || strings.ContainsRune(`<>"|\`, r) }
	if !isWeb || parsed.User != nil || !utf8.ValidString(template) || strings.ContainsFunc(template, isUnfit) {
		return Fieldf(field, "must be an http or https URL without credentials or spaces, such as https://app.example/cards/%s", cardKeyPlaceholder)
	}
	if other, err := url.Parse(withKey(template, "other")); err != nil || other.Host != parsed.Host {
		return Fieldf(field, "can't have the card's key in its host")
	}
	return nil
}

// Normalized returns a copy of the change with its display names as they are stored.
func (c *BoardChange) Normalized() BoardChange {
	out := *c
	out.Title = DisplayName(c.Title)
	out.Columns = slices.Clone(c.Columns)
	for i := range out.Columns {
		name := []rune(DisplayName(out.Columns[i].Name))
		if len(name) > columnNameMax {
			name = append(name[:columnNameMax-1], '…')
		}
		out.Columns[i].Name = string(name)
	}
	out.People = slices.Clone(c.People)
	for i := range out.People {
		out.People[i].Name = DisplayName(out.People[i].Name)
	}
	out.Labels = slices.Clone(c.Labels)
	for i := range out.Labels {
		out.Labels[i].Name = DisplayName(out.Labels[i].Name)
		out.Labels[i].Group = DisplayName(out.Labels[i].Group)
	}
	return out
}

// DisplayName returns an application's name as one trimmed line of at most 255 bytes. Line breaks and tabs become
// spaces, and it drops the other characters that IsText rejects.
func DisplayName(name string) string {
	line := strings.Map(func(r rune) rune {
		switch {
		case IsText(r):
			return r
		case unicode.IsSpace(r):
			return ' '
		}
		return -1
	}, name)
	return ClipWithin(strings.TrimSpace(line), displayNameMaxBytes)
}
