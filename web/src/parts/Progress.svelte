<!-- A progress bar. The adjacent text has the same information. -->
<script lang="ts">
  let { done, total, label }: { done: number; total: number; label: string } = $props();
  const part = $derived(total ? Math.min(1, done / total) : 0);
</script>

<svg
  class="far"
  height="3"
  preserveAspectRatio="none"
  viewBox="0 0 1 1"
  role="progressbar"
  aria-label={label}
  aria-valuemin="0"
  aria-valuemax="100"
  aria-valuenow={Math.round(part * 100)}>
  <rect width="1" height="1" fill="var(--line)" /><rect width={part} height="1" fill="var(--water)" />
</svg>
