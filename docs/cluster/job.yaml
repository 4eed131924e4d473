# Runs a hunt, study or claims command as an indexed Job, one shard per pod.
# The ReadWriteMany claim "tornpage" holds the executable, built for Linux with
# CGO_ENABLED=0, and receives the results. Afterwards, on that volume:
#
#   ./tornpage merge shards/*.shard
apiVersion: batch/v1
kind: Job
metadata:
  name: tornpage
spec:
  completionMode: Indexed
  completions: 4 # keep equal to SHARDS
  parallelism: 4
  backoffLimitPerIndex: 3
  podReplacementPolicy: Failed # a replacement waits until the old pod has stopped writing
  podFailurePolicy:
    rules:
      - action: Ignore # an eviction or a preemption uses no retry
        onPodConditions:
          - type: DisruptionTarget
      - action: FailJob # invalid arguments would fail again
        onExitCodes: { operator: In, values: [64] }
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: tornpage
          image: debian:stable-slim
          workingDir: /data
          command:
            - sh
            - -ec
            - |
              shard=$((JOB_COMPLETION_INDEX + 1))
              mkdir -p shards
              ./tornpage "$@" --shard "$shard/$SHARDS" --resume "shards/$shard.shard" &
              pid=$!
              # Only this shell gets SIGTERM. A stopped shard is unfinished, whatever it has found.
              trap 'kill $pid; wait $pid || true; exit 143' TERM
              code=0
              wait $pid || code=$?
              # Exit code 1 is a finished hunt that found failures; merge reports them.
              [ $code -eq 1 ] || exit $code
            - sh
          args: [hunt, quorum/bank, --seeds, "100000"]
          env:
            - { name: SHARDS, value: "4" }
          resources:
            limits: { cpu: "2", memory: 8Gi }
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        - name: data
          persistentVolumeClaim: { claimName: tornpage }
