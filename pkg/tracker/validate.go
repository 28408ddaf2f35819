package tracker

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	namePattern = lazyregexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)
	idPattern   = lazyregexp.MustCompile(`^` + IDForm + `$`)
)

// IDForm is the regular expression of ValidID, for messages.
const IDForm = `[A-Za-z0-9_-]{1,64}`

// ValidName reports whether a board, a column, a bot or the like can have this name. ValidID accepts every such name.
func ValidName(name string) bool { return namePattern.MatchString(name) }

// ValidID reports whether a tenant, a declared board or one of its columns can have this id. An application chooses
// those ids, so they are compared exactly.
func ValidID(id string) bool { return idPattern.MatchString(id) }

// checkPlaceID checks the id of a declared board or of one of its columns.
func checkPlaceID(field, id string) error {
	if !ValidID(id) {
		return Fieldf(field, "must match %s", IDForm)
	}
	return nil
}

// Validate returns an error if the card exceeds a limit (E6, size limits).
func (c *Card) Validate() error {
	switch {
	case c.Title == "":
		return Fieldf("title", "must not be empty")
	case len(c.Title) > TitleMaxBytes:
		return Fieldf("title", "must have at most %d bytes", TitleMaxBytes)
	case c.Position != "" && !ValidPosition(c.Position):
		return Fieldf("position", "must be 1 to %d letters and digits that don't end in 0", PositionMaxBytes)
	case len(c.Body) > BodyMaxBytes:
		return Fieldf("body", "must have at most %d bytes", BodyMaxBytes)
	case !utf8.ValidString(c.Title) || !utf8.ValidString(c.Body):
		return Fieldf("title, body", "must be UTF-8")
	}
	if x := c.External; x != nil {
		switch {
		case max(len(x.Provider), len(x.Repo), len(x.URL), len(x.ID), len(x.Key)) > TextMaxBytes:
			return Fieldf("external", "must each have at most %d bytes", TextMaxBytes)
		case !IsRepo(x.Repo) && (x.Key == "" || IsGitHub(x.Provider)): // requests have it in their path, unless issues have keys
			return Fieldf("external.repo", "must be an owner and a repository, such as octo/hello")
		case !IsWebURL(x.URL):
			return Fieldf("external.url", "must be an http or https URL")
		}
	}
	if err := validateNames("labels", c.Labels); err != nil {
		return err
	}
	if err := validateNames("assignees", c.Assignees); err != nil {
		return err
	}
	return c.Upstream.validate()
}

// Validate returns an error if the event has too many or too long names (E6, size
// limits). The estimated cost of a subscription's expression relies on these limits.
func (e *BoardEvent) Validate() error {
	if max(len(e.Actor.ID), len(e.Actor.Name), len(e.Actor.Via)) > TextMaxBytes {
		return Fieldf("actor", "must each have at most %d bytes", TextMaxBytes)
	}
	if err := validateNames("added", e.Added); err != nil {
		return err
	}
	return validateNames("removed", e.Removed)
}

// validateNames checks labels or assignees, which have the same limits.
func validateNames(field string, names []string) error {
	if len(names) > LabelsMax {
		return Fieldf(field, "must have at most %d entries", LabelsMax)
	}
	for _, n := range names {
		if n == "" || len(n) > LabelMaxBytes || !utf8.ValidString(n) {
			return Fieldf(field, "must each have 1 to %d bytes of UTF-8", LabelMaxBytes)
		}
	}
	return nil
}

// Validate returns an error if a name, title or id of the board is not allowed. The
// rules are those of triggers.yaml.
func (b *Board) Validate() error {
	form := namePattern
	if b.IsDeclared() {
		form = idPattern
	}
	switch {
	case !form.MatchString(b.Name()):
		return Fieldf("name", "must match %s", form)
	case len(b.Columns) == 0 || len(b.Columns) > ColumnsMax:
		return Fieldf("columns", "must have 1 to %d entries", ColumnsMax)
	case strings.ContainsFunc(b.OwnTitle, func(r rune) bool { return !IsText(r) }):
		return Fieldf("title", "must be one printable line")
	}
	seen := make(map[string]bool, len(b.Columns))
	for i, c := range b.Columns {
		at := fmt.Sprintf("columns[%d]", i)
		switch {
		case !form.MatchString(c.ID):
			return Fieldf(at+".id", "must match %s", form)
		case seen[c.ID]:
			return Fieldf(at+".id", "is used by another column")
		case utf8.RuneCountInString(c.Name) > columnNameMax || !utf8.ValidString(c.Name):
			return Fieldf(at+".name", "must have at most %d characters of UTF-8", columnNameMax)
		case strings.TrimSpace(c.Name) != c.Name || strings.ContainsFunc(c.Name, func(r rune) bool { return !IsText(r) }):
			return Fieldf(at+".name", "must be printable, without leading or trailing whitespace")
		}
		seen[c.ID] = true
	}
	return nil
}
