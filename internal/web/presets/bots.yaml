# What New bot offers. TestRecipesMatchTheManual compares it with the manual.
agents:
  - {name: claude, title: Claude Code}
  - {name: codex, title: Codex}
  - {name: gemini, title: Gemini CLI}
  - {name: opencode, title: opencode, flags: --model PROVIDER/MODEL}
services:
  - name: claude
    title: Claude Code routine
    secret: The routine's token. Replace the address with your routine's.
    bot:
      url: https://api.anthropic.com/v1/claude_code/routines/trig_01ABCDEF/fire
      replay: unsafe
      headers:
        Authorization: Bearer ${secret}
        anthropic-version: "2023-06-01"
        anthropic-beta: experimental-cc-routine-2026-04-01
      body:
        text: |-
          ${card.title}
          ${card.url}

          ${card.body}
      answer:
        run_id: answer.claude_code_session_id
        run_url: answer.claude_code_session_url
  - name: copilot
    title: GitHub Copilot
    secret: A personal token with access to Agent tasks. Replace octo/hello in the address.
    bot:
      url: https://api.github.com/agents/repos/octo/hello/tasks
      replay: unsafe
      headers:
        Authorization: Bearer ${secret}
        Accept: application/vnd.github+json
        X-GitHub-Api-Version: "2022-11-28"
      body:
        prompt: |-
          Fix ${card.url}: ${card.title}

          ${card.body}
        create_pull_request: true
      answer:
        run_id: answer.id
        run_url: answer.html_url
  - name: cursor
    title: Cursor
    secret: Your API key. Start the server with --http-timeout 80s.
    bot:
      url: https://api.cursor.com/v1/agents
      replay: unsafe
      headers:
        Authorization: Bearer ${secret}
      body:
        prompt:
          text: |-
            Fix ${card.url}: ${card.title}

            ${card.body}
        repos:
          - url: https://github.com/${card.external.repo}
        autoCreatePR: true
      answer:
        run_id: answer.run.id
        run_url: answer.agent.url
  - name: devin
    title: Devin
    secret: A service user's key. Put your organization's id in the address, and start the server with --http-timeout 80s.
    bot:
      url: https://api.devin.ai/v3/organizations/org-abc123/sessions
      replay: unsafe
      headers:
        Authorization: Bearer ${secret}
      body:
        title: ${card.name} ${card.title}
        prompt: |-
          Fix ${card.url}: ${card.title}

          ${card.body}
        tags: [triggerd]
      answer:
        run_id: answer.session_id
        run_url: answer.url
  - name: openhands
    title: OpenHands
    secret: Your API key.
    bot:
      url: https://app.all-hands.dev/api/v1/app-conversations
      replay: unsafe
      headers:
        Authorization: Bearer ${secret}
      body:
        initial_message:
          content:
            - type: text
              text: |-
                Fix ${card.url}: ${card.title}

                ${card.body}
        selected_repository: ${card.external.repo}
      answer:
        accepted: answer.status != "ERROR"
        run_id: answer.id
        run_url: '"https://app.all-hands.dev/conversations/task-" + answer.id'
  - name: openclaw
    title: OpenClaw
    secret: The gateway's hooks.token. The gateway must be in an allowed network.
    bot:
      url: http://127.0.0.1:18789/hooks/agent
      replay: unsafe
      headers:
        Authorization: Bearer ${secret}
      body:
        name: ${card.name}
        message: |-
          Fix ${card.url}: ${card.title}

          ${card.body}
      answer:
        run_id: answer.runId
  - name: multica
    title: Multica
    secret: The end of the autopilot's webhook URL. Replace the host in the address.
    bot:
      url: https://multica.example/api/webhooks/autopilots/${secret}
      replay: unsafe
      body:
        event: card.ready
        eventPayload:
          title: ${card.title}
          url: ${card.url}
          text: ${card.body}
      answer:
        accepted: answer.status in ["accepted", "duplicate"]
        run_id: answer.run_id
  - name: jira-comment
    title: Comment on Jira
    secret: EMAIL:TOKEN in base64. Replace the host in the address.
    bot:
      url: https://acme.atlassian.net/rest/api/3/issue/${has(card.external)?card.name:""}/comment
      replay: unsafe
      headers:
        Authorization: Basic ${secret}
      body:
        body:
          type: doc
          version: 1
          content:
            - type: paragraph
              content:
                - type: text
                  text: "${has(args.text) ? args.text : message}"
      answer:
        run_id: answer.id
  - name: jira-transition
    title: Transition on Jira
    secret: EMAIL:TOKEN in base64. Replace the host in the address, and the transition's id in the body.
    bot:
      url: https://acme.atlassian.net/rest/api/3/issue/${has(card.external)?card.name:""}/transitions
      replay: unsafe
      headers:
        Authorization: Basic ${secret}
      body:
        transition: {id: "31"}
  - name: github-lock
    title: Lock on GitHub
    secret: A token that may write issues.
    bot:
      url: https://api.github.com/repos/${card.external.repo.split("/")[0]}/${card.external.repo.split("/")[1]}/issues/${card.external.number}/lock
      method: PUT
      headers:
        Authorization: Bearer ${secret}
        Accept: application/vnd.github+json
        X-GitHub-Api-Version: "2022-11-28"
      body:
        lock_reason: resolved
  - name: discord
    title: Discord
    chat: true
    secret: The part of the webhook URL after /webhooks/.
    bot:
      url: https://discord.com/api/v10/webhooks/${secret}?wait=true
      body:
        content: ${message}
        allowed_mentions: {parse: []}
      answer:
        run_id: answer.id
  - name: teams
    title: Microsoft Teams
    chat: true
    secret: The part of the workflow's URL after /powerautomate/. Replace the host in the address.
    bot:
      url: https://example.environment.api.powerplatform.com/powerautomate/${secret}
      body:
        type: message
        attachments:
          - contentType: application/vnd.microsoft.card.adaptive
            contentUrl: null
            content:
              type: AdaptiveCard
              version: "1.2"
              body:
                - type: TextBlock
                  text: ${message.replace("\n", "\n\n")}
                  wrap: true
  - name: mattermost
    title: Mattermost
    chat: true
    secret: The part of the webhook URL after /hooks/. Replace the host in the address.
    bot:
      url: https://mattermost.example/hooks/${secret}
      body:
        text: ${message}
  - name: google-chat
    title: Google Chat
    chat: true
    secret: The part of the webhook URL after /spaces/.
    bot:
      url: https://chat.googleapis.com/v1/spaces/${secret}
      body:
        text: ${message}
  - name: slack
    title: Slack
    chat: true
    secret: The part of the webhook URL after /services/.
    bot:
      kind: slack
      url: https://hooks.slack.com/services/${secret}
