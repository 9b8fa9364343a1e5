// SPDX-License-Identifier: Apache-2.0

using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Raft.AgentApi;

namespace Raft.Agent.Stores.Providers;

internal static class S3Clients
{
    private const string DefaultRegion = "us-east-1";

    /// <param name="secret">Null selects the default chain of the SDK: web identity, EKS Pod Identity, or the role of the node.</param>
    public static AmazonS3Client Create(S3Settings settings, CredentialFiles? secret, HttpClient http)
    {
        // Report clock skew instead of correcting for it, because retention depends on the agent's clock.
        AWSConfigs.CorrectForClockSkew = false;

        var region = string.IsNullOrEmpty(settings.Region) ? DefaultRegion : settings.Region;
        var config = new AmazonS3Config
        {
            ForcePathStyle = settings.ForcePathStyle ?? settings.Endpoint is not null,
            HttpClientFactory = new SingleClientFactory(http),
            MaxErrorRetry = 0,

            // Many compatible stores reject the trailing checksums of the SDK. Uploads have a Content-MD5 header instead.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (settings.Endpoint is null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }
        else
        {
            config.ServiceURL = StoreHttp.CheckUrl(settings.Endpoint, "s3.endpoint");
            config.AuthenticationRegion = region;
        }

        return secret is null ? new AmazonS3Client(config) : new AmazonS3Client(new MountedCredentials(secret), config);
    }

    private sealed class MountedCredentials(CredentialFiles secret) : AWSCredentials
    {
        public override ImmutableCredentials GetCredentials() => new(
            secret.Read(StoreSecretKeys.S3AccessKeyId),
            secret.Read(StoreSecretKeys.S3SecretAccessKey),
            secret.Find(StoreSecretKeys.S3SessionToken));
    }

    private sealed class SingleClientFactory(HttpClient http) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => http;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }
}
