apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "triggerd.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      {{- include "triggerd.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "triggerd.selector" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add .Values.shutdownDelaySeconds (mul .Values.graceSeconds 2) 30 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: triggerd
          image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve, --listen, ":8080", --insecure-listen, --grace, "{{ .Values.graceSeconds }}s"{{ with .Values.shutdownDelaySeconds }}, --shutdown-delay, "{{ . }}s"{{ end }}]
          env:
            - name: TRIGGERD_MONGO_URI
              valueFrom:
                secretKeyRef: {name: {{ quote .Values.mongodb.existingSecret }}, key: {{ quote .Values.mongodb.key }}}
            {{- if (.Values.applicationPostgres).enabled }}
            - name: TRIGGERD_APPLICATION_POSTGRES
              valueFrom:
                secretKeyRef: {name: {{ quote .Values.applicationPostgres.existingSecret }}, key: {{ quote .Values.applicationPostgres.key }}}
            {{- end }}
            {{- with .Values.applicationHandler }}
            {{- if not ($.Values.applicationPostgres).enabled }}
            {{- fail "applicationPostgres.enabled: is required with applicationHandler" }}
            {{- end }}
            - {name: TRIGGERD_APPLICATION_HANDLER, value: {{ quote . }}}
            {{- end }}
            - {name: TRIGGERD_PUBLIC_URL, value: {{ include "triggerd.url" . | quote }}}
            {{- with .Values.botNetworks }}
            - {name: TRIGGERD_BOT_NETWORKS, value: {{ join "," . | quote }}}
            {{- end }}
            - {name: TRIGGERD_SEAL_KEY_FILE, value: /run/seal/key}
            {{- with include "triggerd.goMemoryLimit" . }}
            - {name: GOMEMLIMIT, value: {{ quote . }}}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          # A replica without its database is not ready, but a restart would not help it.
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          # The first start of a new version may build indexes.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            failureThreshold: 900
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: seal, mountPath: /run/seal, readOnly: true}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: seal
          secret:
            secretName: {{ quote .Values.sealKey.existingSecret }}
            defaultMode: 0440 # triggerd rejects a key that others can read
            items:
              - {key: {{ quote .Values.sealKey.key }}, path: key}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "triggerd.selector" . | nindent 14 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
