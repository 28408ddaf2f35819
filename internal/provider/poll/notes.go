package poll

import (
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (e *entry) noteRepository(repo, text string) {
	if e.repositories == nil {
		e.repositories = make(map[string]string)
	}
	e.repositories[text] = repo
}

// forgetRepositories drops the texts that a turn has not repeated.
func (e *entry) forgetRepositories(problems []string) {
	maps.DeleteFunc(e.repositories, func(text, _ string) bool { return !slices.Contains(problems, text) })
}

// notes groups the turn's problems: the last one of each repository, and all others together.
func (t *Turn) notes() (notes []trigger.HookNote) {
	texts := make(map[string]string)
	var others []string
	for _, text := range t.Problems {
		if repo := t.entry.repositories[text]; repo != "" {
			texts[strings.ToLower(repo)] = text
		} else {
			others = append(others, text)
		}
	}
	if len(others) > 0 {
		texts[""] = strings.Join(others, "; ")
	}
	for _, repo := range slices.Sorted(maps.Keys(texts)) {
		notes = append(notes, trigger.HookNote{Repository: repo, Text: tracker.Clip(texts[repo], problemMaxBytes)})
	}
	return notes
}
