import { replayTranscript } from '@ipfs-cluster/testing/http/replay/replay-suite'

replayTranscript('rest-add')
