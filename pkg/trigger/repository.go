package trigger

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// ArgRepository is the arg that names the repository of a launch whose card is no issue of one.
const ArgRepository = "repository"

// The values of Effect.Repository that name no repository.
const (
	// RepositoryNone stands for a launch that has none.
	RepositoryNone = "-"
	// RepositoryInvalid stands for an ArgRepository that ParseRepository can't read.
	RepositoryInvalid = "?"
)

// ParseRepository returns OWNER/NAME in lower case, given that, a clone URL or the address of a page. It
// returns "" for anything else, such as an absolute path. The host is not part of the result.
func ParseRepository(text string) string { return address.RoutingKey(text) }

// issueRepository returns the repository of an issue in lower case. It returns "" for nil, and for the
// issue of a tracker without repositories.
func issueRepository(issue *tracker.External) string {
	if issue == nil || issue.Key != "" {
		return ""
	}
	return strings.ToLower(issue.Repo)
}

// RepositoryOf returns the Effect.Repository of a launch, given its card's issue, which may be nil, and
// the value of ArgRepository.
func RepositoryOf(issue *tracker.External, arg string) string {
	if repository := issueRepository(issue); repository != "" {
		return repository
	}
	if strings.TrimSpace(arg) == "" {
		return RepositoryNone
	}
	if repository := ParseRepository(arg); repository != "" {
		return repository
	}
	return RepositoryInvalid
}

// Repository returns the launch's repository as OWNER/NAME in lower case; "" if it has none.
func (b *LaunchBody) Repository() string {
	if b.Card != nil && issueRepository(b.Card.External) != "" {
		return issueRepository(b.Card.External)
	}
	return ParseRepository(b.Args[ArgRepository])
}

// RepositoryStep sets the repository of a launch that has not been sent.
func RepositoryStep(repository string) Step {
	return SetField("repository", repository, StatePending, StateClaimed)
}

// Stranded is a finished card's worktree that has work which exists nowhere else, or that can't be removed.
type Stranded struct {
	CardID string `json:"card_id" minLength:"1" maxLength:"255"`
	Dir    string `json:"dir" maxLength:"1024" doc:"the directory on the instance's machine"`
	Reason string `json:"reason" maxLength:"500" doc:"why it stays, such as: it has 2 uncommitted files"`
}
