package manual

import (
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

const indexPage = "docs/README.md"

// forContributors matches a path, or the end of a URL, in the directories that a server doesn't show.
var forContributors = regexp.MustCompile(`(^|/)docs/(dev|adr)(/|$)`)

// A user's facts must be in the manual that the server shows and searches.
func TestNoUserPageLinksToPagesForContributors(t *testing.T) {
	t.Parallel()
	var found []string
	for _, page := range Pages(t) {
		isUserPage := page.Path == "README.md" || strings.HasPrefix(page.Path, "docs/")
		if !isUserPage || page.Path == indexPage || forContributors.MatchString(page.Path) {
			continue
		}
		for _, link := range page.Links {
			file, _, _ := strings.Cut(link, "#")
			if forContributors.MatchString(path.Join(path.Dir(page.Path), file)) {
				found = append(found, page.Path+": "+link)
			}
		}
	}
	assert.Empty(t, strings.Join(found, "\n"))
}

func TestNoPageHasAnExplicitAnchor(t *testing.T) {
	t.Parallel()
	for _, page := range Pages(t) {
		assert.Empty(t, explicitAnchor.FindAllString(page.Text, -1), "%s: link to a heading instead", page.Path)
	}
}

// The words are counted as by wc -w, so code counts too.
func TestTheWayToShipIsShort(t *testing.T) {
	t.Parallel()
	const wordsMax = 7200
	for _, database := range []string{"docs/your-application-postgres.md", "docs/your-application-mongodb.md"} {
		words := 0
		for _, name := range []string{
			"README.md", "docs/install.md", "docs/your-application.md", database, "docs/customers.md", "docs/ops/deploy.md",
		} {
			words += len(strings.Fields(Read(t, name).Text))
		}
		assert.LessOrEqual(t, words, wordsMax, "with %s: move exceptions to the reference", database)
	}
}
