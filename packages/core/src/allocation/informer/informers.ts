import type {
  DiskInformerComponents,
  DiskInformerInit,
  Informer,
  NumpinInformerComponents,
  NumpinInformerInit,
  PinqueueInformerComponents,
  PinqueueInformerInit,
  TagsInformerInit
} from './index.ts'
import { diskInformer, numpinInformer, pinqueueInformer, tagsInformer } from './index.ts'
import type { TagsInformerComponents } from './tags.ts'

/** Settings of the informers, as in the sections `informer.*` of service.json. Absent ones are disabled. */
export interface InformersInit {
  disk?: DiskInformerInit | undefined
  numpin?: NumpinInformerInit | undefined
  pinqueue?: PinqueueInformerInit | undefined
  tags?: TagsInformerInit | undefined
}

export function informersOf(
  { disk, numpin, pinqueue, tags }: InformersInit = {},
  components: DiskInformerComponents & NumpinInformerComponents & PinqueueInformerComponents & TagsInformerComponents
): Informer[] {
  return [
    ...(disk ? [diskInformer(disk)(components)] : []),
    ...(numpin ? [numpinInformer(numpin)(components)] : []),
    ...(pinqueue ? [pinqueueInformer(pinqueue)(components)] : []),
    ...(tags ? [tagsInformer(tags)(components)] : [])
  ]
}
