<!-- Renders a Mermaid diagram in the current color scheme. Shows its source until then, and without JavaScript. -->
<script setup>
import { useData } from 'vitepress'
import { onMounted, ref, useId, watch } from 'vue'

const { source } = defineProps({ source: String })
const { isDark } = useData()
const id = useId()
const svg = ref()

async function render() {
  const { default: mermaid } = await import('mermaid')
  const theme = isDark.value ? 'dark' : 'neutral'
  mermaid.initialize({ startOnLoad: false, theme })
  svg.value = (await mermaid.render(`${id}-${theme}`, source)).svg
}

onMounted(render)
watch(isDark, render)
</script>

<template>
  <div v-if="svg" class="diagram" v-html="svg" />
  <pre v-else class="diagram">{{ source }}</pre>
</template>
