# The templates of the trigger editor. Each gets the visitor's board and columns, or the tenant's Slack bot.
- name: stale
  title: A stale card gets a reminder
  about: A label and a comment after three days in review.
  trigger:
    if: {columns: [review]}
    for: 3d
    outsiders: allow
    do: {add_labels: [stale], comment: This card has not moved for three days.}
- name: weekly
  title: A new card every Monday
  about: For recurring work, such as updating dependencies.
  trigger:
    on: {schedule: 0 9 * * 1}
    do:
      create: {title: Update the dependencies}
- name: notify
  title: Slack tells you what needs attention
  about: A message for each question, failure and held launch.
  trigger:
    on: {kinds: [effect.failed, effect.reconcile, effect.held, run.failed, run.lost, run.needs_input]}
    bot: slack
    outsiders: allow
