package forge

import "strings"

// GiteaScopes are those of a token on Gitea or Forgejo that a connection and a runner share.
const GiteaScopes = "write:issue, write:repository, read:organization and read:user"

// Permissions says what a token needs if a connection and a runner share it, in the terms of the token's source.
// project is set if the board is a project on GitHub.
func (f *Forge) Permissions(project bool) string {
	const lead = "For the whole workflow, "
	if f.Product != gitHub {
		return lead + "the token needs the scopes " + GiteaScopes + "."
	}
	scopes := []string{"repo"}
	fine := "Contents: write, Issues: write, Pull requests: write, Actions: read, Commit statuses: read, Metadata: read"
	if project {
		scopes = append(scopes, "project")
		fine += ", Projects of the organization: write"
	}
	classic := "the scope " + strings.Join(scopes, " and ") + ", and workflow if the agent may change workflows."
	fine = "fine-grained token needs " + fine + ", and Workflows: write if the agent may change workflows. " +
		"Its account must own the repository, or be a member of its organization."
	switch {
	case f.TokenSource() == fromGH:
		return lead + "the token of gh needs " + classic + " Add a scope with `gh auth refresh -s " + scopes[len(scopes)-1] + " -h " + hostOf(f.Server) + "`."
	case strings.HasPrefix(f.Token, "github_pat_"):
		return lead + "this " + fine
	case strings.HasPrefix(f.Token, "ghp_"):
		return lead + "this classic token needs " + classic
	}
	return lead + "a classic token needs " + classic + " A " + fine
}
