package listed

import (
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// knownMax is enough for a hundred names on a thousand boards that each have their own list, in about 25 MB.
const knownMax = 100_000

// known has what a list has for a name. It belongs to the process. The key has the digest of the list's entries, so no
// entry is ever outdated. A name that no list has would otherwise cost a read of all lists, each time that its trigger
// is shown or checked.
var known cache.Map[lookup, Match]

type lookup struct {
	tenantID, digest string
	kind             Kind
	folded           string
}

// matchesIn returns what a board's list has for each of some folded texts. It reads the list only for a new text.
func (l *Lists) matchesIn(board *tracker.Board, kind Kind, texts []string) (map[string]Match, error) {
	key := lookup{tenantID: board.TenantID, digest: kind.list().Ref(board).Digest, kind: kind}
	matches := make(map[string]Match, len(texts))
	for _, key.folded = range texts {
		if m, found := known.Get(key); found {
			matches[key.folded] = m
		}
	}
	if len(matches) == len(texts) {
		return matches, nil
	}
	list, err := l.read(kind, board)
	if err != nil {
		return nil, err
	}
	matches = search(list, texts)
	if key.digest = list.Digest(); key.digest != "" { // a board change may have replaced the list
		for folded, m := range matches {
			key.folded = folded
			known.Put(key, m, knownMax)
		}
	}
	return matches, nil
}

// search returns what a list has for each of some folded texts.
func search(list *declared.List, texts []string) map[string]Match {
	matches := make(map[string]Match, len(texts))
	for _, folded := range texts {
		entry, _ := list.Find(folded)
		matches[folded] = Match{ID: entry.ID}
	}
	for _, entry := range list.Entries() {
		folded := tracker.Fold(entry.Name)
		if m, wanted := matches[folded]; wanted && m.ID == "" && entry.Name != "" {
			matches[folded] = m.withNamed(entry.ID)
		}
	}
	return matches
}

// withNamed adds ids to Named, up to namedMax.
func (m Match) withNamed(ids ...string) Match {
	for _, id := range ids {
		if len(m.Named) < namedMax && !tracker.ContainsFold(m.Named, id) {
			m.Named = append(m.Named, id)
		}
	}
	return m
}
