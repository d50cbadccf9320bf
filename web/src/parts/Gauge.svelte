<!-- A bar that shows a share of a total. It is decorative: the number next to it has the same information. -->
<script lang="ts">
  let { part, of, tone = '' }: { part: number | null; of: number; tone?: '' | 'warn' | 'bad' } = $props();
  const share = $derived(of > 0 ? Math.min(1, Math.max(0, (part ?? 0) / of)) * 100 : 0);
</script>

<svg class="g {tone}" aria-hidden="true"><path d="M0 7.5H2000" /><rect width="{share}%" height="6" y="1" /></svg>
