<!-- Inline 16 px icons. They are decorative: the adjacent text carries the meaning. -->
<script module lang="ts">
  const shapes = {
    warn: 'M8 1.8 14.8 14H1.2zM8 6.2v4M8 11.6v.9',
    bad: 'M5 1.5h6L14.5 5v6L11 14.5H5L1.5 11V5zM5.7 5.7l4.6 4.6M10.3 5.7l-4.6 4.6',
    pause: 'M5 3v10M6 3v10M10 3v10M11 3v10',
    play: 'M4.5 2.8v10.4L13 8z',
    moon: 'M13.5 9.8A6 6 0 0 1 6.2 2.5a6 6 0 1 0 7.3 7.3z',
    sun: 'M5 8a3 3 0 1 0 6 0a3 3 0 1 0-6 0M8 .8v2M8 13.2v2M.8 8h2M13.2 8h2M2.9 2.9l1.4 1.4M11.7 11.7l1.4 1.4M2.9 13.1l1.4-1.4M11.7 4.3l1.4-1.4',
    mail: 'M1.5 3.5h13v9h-13zM1.5 4 8 9l6.5-5',
    hook: 'M2 8h9M8 4.5 11.5 8 8 11.5M14 3v10',
    search: 'M2 7a5 5 0 1 0 10 0a5 5 0 1 0-10 0M10.6 10.6 14.5 14.5',
    tick: 'm2.5 8.5 3.5 3.5 7.5-8',
    wait: 'M2 8a6 6 0 1 0 12 0a6 6 0 1 0-12 0M8 4.5V8l2.5 1.5',
  };
  export type IconName = keyof typeof shapes;
</script>

<script lang="ts">
  let { name, tone = '' }: { name: IconName; tone?: '' | 'warn' | 'bad' } = $props();
</script>

<svg class="icon {tone}" width="16" height="16" viewBox="0 0 16 16" aria-hidden="true"><path d={shapes[name]} /></svg>
