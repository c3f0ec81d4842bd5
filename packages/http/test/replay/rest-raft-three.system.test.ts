import { replayTranscript } from './replay-suite.ts'

replayTranscript('rest-raft-three')
