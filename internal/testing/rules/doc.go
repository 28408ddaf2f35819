// Package rules tests the board rules that people know from Kanboard, Wekan, GitHub, Linear, Jira and Trello. Each
// rule is the triggers.yaml that a user would write first, applied to a server and played to its result.
package rules
