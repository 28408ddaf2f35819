// Package trackercap lists what each tracker does with a write. Packages below the providers ask here, instead of
// comparing a provider's name.
package trackercap

// Capabilities describes a tracker. The zero value is a service to which triggerd writes nothing.
type Capabilities struct {
	// Writable is set if a connection with a token can change and open issues.
	Writable bool
	// StatusIsLabel is set if an issue is opened and closed independently of its status. A closed issue
	// is then in the hook's closed column, and an open one without a status in its open column.
	StatusIsLabel bool
	// StatusCloses is set if each issue has a status, which decides whether the issue is closed.
	StatusCloses bool
	// Projects is set if a project can be the board. Only a project has statuses then, and its workflows may close issues.
	Projects bool
	// CloseReason is set if the tracker records that an issue was closed as not planned.
	CloseReason bool
	// Locks is set if at least some versions can lock a conversation.
	Locks bool
	// ChecksLocks is set if the hourly comparison has to find out whether the server and the token can lock.
	ChecksLocks bool
	// OneAssignee is set if an issue can't have several.
	OneAssignee bool
	// BlockerWebhooks is set if webhooks report blockers, so that a connection needs no token for them.
	BlockerWebhooks bool
	// Notices is set if webhooks report the kinds of tracker.NoticeKinds.
	Notices bool
}

// Of returns the capabilities for the provider field of a hook or an issue.
func Of(provider string) Capabilities {
	switch provider {
	case "", "github":
		return Capabilities{Writable: true, Projects: true, CloseReason: true, Locks: true, BlockerWebhooks: true, Notices: true}
	case "gitea", "forgejo":
		return Capabilities{Writable: true, StatusIsLabel: true, Locks: true, ChecksLocks: true}
	case "linear":
		return Capabilities{Writable: true, StatusCloses: true, OneAssignee: true}
	case "jira":
		return Capabilities{StatusCloses: true, OneAssignee: true}
	}
	return Capabilities{}
}
