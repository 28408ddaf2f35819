package deliver

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestWrap(t *testing.T) {
	word := strings.Repeat("ü", 40)
	for text, want := range map[string]string{
		"short  line\n\n\tcode":                "short  line\n\n\tcode",
		word + " " + word:                      word + "\n" + word,
		"  - " + word + " " + word:             "  - " + word + "\n    " + word,
		word + word:                            word + word,
		"Co-authored-by: " + word + " " + word: "Co-authored-by: " + word + " " + word,
	} {
		assert.Equal(t, want, wrap(text))
	}
}

func TestRoundSubject(t *testing.T) {
	command := &trigger.LaunchEvent{Conversation: trigger.Conversation{Command: tracker.Command{Name: "fix", Text: "use the cache\nIt is there."}}}
	review := &trigger.LaunchEvent{Event: trigger.Event{BoardEvent: tracker.BoardEvent{Kind: tracker.KindChangesRequested}}}
	assert.Equal(t, "Read names from cache.go", roundSubject(command, "Read names from cache.go. Tests pass."))
	assert.Equal(t, "use the cache", roundSubject(command, "Done."))
	assert.Equal(t, "Address the review", roundSubject(review, "## Summary\n\nIt is renamed."))
}

func TestAPackageStaysAScope(t *testing.T) {
	assert.Equal(t, "chore(@app/ui): ask @\u2060mona", disarmBelowScope("chore(@app/ui): ask @mona", nil))
}

func TestOnlyKeysOfTheCardsProjectAreDisarmed(t *testing.T) {
	assert.Equal(t, "fix: ENG-\u20602, fix UTF-8", disarmBelowScope("fix: ENG-2, fix UTF-8", &tracker.External{Key: "ENG-1"}))
}
