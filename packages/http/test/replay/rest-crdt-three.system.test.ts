import { replayTranscript } from './replay-suite.ts'

replayTranscript('rest-crdt-three')
