export default {
  // Without this, Next.js asks the internet for security advisories.
  experimental: { agentUpgrade: false },
  output: 'standalone',
  serverExternalPackages: ['lockmesh'],
};
