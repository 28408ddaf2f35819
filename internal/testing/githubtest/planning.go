package githubtest

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"time"
)

// SetMilestone sets the milestone. "" removes it. A replacement is a removal and an addition.
func (i *Issue) SetMilestone(by, title string) {
	i.locked(by, func(by *account) {
		was := i.milestone
		if was == title {
			return
		}
		i.milestone = title
		i.touch()
		if was != "" {
			i.remember(&past{kind: "DemilestonedEvent", by: by, from: was})
			i.emit(by, "demilestoned", object{"milestone": i.Repo.milestoneObject(was)})
		}
		if title != "" {
			i.remember(&past{kind: "MilestonedEvent", by: by, to: title})
			i.emit(by, "milestoned", object{"milestone": i.Repo.milestoneObject(title)})
		}
	})
}

// SetType sets the issue's type. "" removes it.
func (i *Issue) SetType(by, name string) {
	i.locked(by, func(by *account) {
		was := i.issueType
		kind := "IssueTypeChangedEvent"
		action := "typed"
		switch {
		case was == name:
			return
		case was == "":
			kind = "IssueTypeAddedEvent"
		case name == "":
			kind = "IssueTypeRemovedEvent"
			action = "untyped"
		}
		i.issueType = name
		i.touch()
		i.remember(&past{kind: kind, by: by})
		i.emit(by, action, object{"type": typeObject(cmp.Or(name, was))})
	})
}

// SetPriority sets the issue field Priority. "" removes its value. It omits the webhooks field_added and
// field_removed, which the stand-in's description of GitHub lacks.
func (i *Issue) SetPriority(by, name string) {
	i.locked(by, func(by *account) {
		was := i.priority
		kind := "IssueFieldChangedEvent"
		switch {
		case was == name:
			return
		case was == "":
			kind = "IssueFieldAddedEvent"
		case name == "":
			kind = "IssueFieldRemovedEvent"
		}
		i.priority = name
		i.touch()
		i.remember(&past{kind: kind, by: by, from: was, to: name})
	})
}

func fieldValues(priority string) []object {
	if priority == "" {
		return []object{}
	}
	return []object{{
		"issue_field_id": 1, "issue_field_name": "Priority", "node_id": "IFSS_1", "data_type": "single_select", "value": idOfName(priority),
		"single_select_option": object{"id": idOfName(priority), "name": priority, "color": "red"},
	}}
}

// idOfName returns the id of a milestone or a type. The stand-in knows them only by their names.
func idOfName(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) >> 8 }

func (r *Repo) milestoneObject(title string) object {
	if title == "" {
		return nil
	}
	id := idOfName(title)
	at := r.api(fmt.Sprint("milestones/", id))
	created := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	return object{
		"id": id, "number": id, "node_id": fmt.Sprint("MI_", id), "title": title, "description": nil, "creator": r.gh.account(Me).json(),
		"url": at, "labels_url": at + "/labels", "html_url": r.web(fmt.Sprint("milestone/", id)), "state": "open",
		"open_issues": 1, "closed_issues": 0, "created_at": created, "updated_at": created, "due_on": nil, "closed_at": nil,
	}
}

func typeObject(name string) object {
	if name == "" {
		return nil
	}
	return object{"id": idOfName(name), "node_id": fmt.Sprint("IT_", idOfName(name)), "name": name, "description": nil}
}

// CloseAs closes the issue as completed, not_planned or duplicate, also if it is closed for another reason.
func (i *Issue) CloseAs(by, reason string) { i.locked(by, func(by *account) { i.closeAs(by, reason) }) }

func (i *Issue) closeAs(by *account, reason string) {
	if i.pull == nil && reason != i.stateReason() {
		i.closed = false // GitHub reports another closing, without a reopening
		i.reason = reason
	}
	i.setClosed(by, true)
}

// StateReason returns why the issue is closed; "" if it is open.
func (i *Issue) StateReason() string { return get(i, i.stateReason) }

func (i *Issue) stateReason() string {
	if !i.closed {
		return ""
	}
	return cmp.Or(i.reason, "completed")
}
