// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

/// <summary>The keys of the Secrets that a store references. They are also the file names in the mounted Secret.</summary>
public static class StoreSecretKeys
{
    public const string S3AccessKeyId = "AWS_ACCESS_KEY_ID";
    public const string S3SecretAccessKey = "AWS_SECRET_ACCESS_KEY";

    /// <summary>The session token. Present only for temporary credentials.</summary>
    public const string S3SessionToken = "AWS_SESSION_TOKEN";

    /// <summary>The JSON key of a Google service account.</summary>
    public const string GcsServiceAccountKey = "credentials.json";

    public const string AzureAccountKey = "AZURE_STORAGE_KEY";

    /// <summary>A shared access signature for the container, as an alternative to the account key.</summary>
    public const string AzureSasToken = "AZURE_STORAGE_SAS_TOKEN";

    public const string CaCertificate = "ca.crt";
}
